default:
    user: ENC[AES256_GCM,data:x0Bt,iv:1Kx6C49KGGikXnntKCch/g9Ed17lW8eG62CCKP7X9b4=,tag:BAsQVFTF1urQ0gkKTaHiLA==,type:str]
production:
    !!merge <<:
        user: ENC[AES256_GCM,data:6BUe,iv:WmQuINYP3orPnf5HFS44asG+uCSXpU8qgvUOIa1ZZTU=,tag:3KK4X9qVYEBxmvZO/oMR7w==,type:str]
    password: ENC[AES256_GCM,data:dw==,iv:ZHe0V6cudrkDNwIUl5M8glgGQDg9L0QKzV32tWRDdCs=,tag:ZmHM3s0NAE41SDAyrBlK9A==,type:str]
test:
    !!merge <<:
        - user: ENC[AES256_GCM,data:DzPk,iv:K1jK5kE8tAY8rdeZrXRt3tPTIchuqGLPIbKFNtmOh0A=,tag:NNA1dmSWxSudM28RQtoThw==,type:str]
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBncVpYRUluaDBFaUVjcWd1
            dGZqeFVja2V6ZmcyVlptOEU4YXB4VCtOUFVBCktvSWFlZFkyMnZrT0RTRlBsWnlt
            bFV6MlVqclR3RHh0VEZ2OXJNWDFabWMKLS0tIHBja3RONXZjdDZOTy9sNlNUb3BI
            aXJQMVd0NE83TlNUWDk1THdVOVRERmcKaAYJtlguSV6+qwz0FykKlCSaIeMKXyef
            X99emQR3fMbdXzPdIl3JcBO5nWU8KRnZtjr8VXcC/5jnx4JFeY01Gw==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1us65je8f5m2ytfuw30fh237mpm5zg680y0qc8n2hqw59ka5p6qjq0whnnf
    lastmodified: "2026-12-31T18:52:02Z"
    mac: ENC[AES256_GCM,data:SLffUcuRhUPHjGqafT+3ZY0nkN68+gtULRrvXSjnGfo2rMv84HoR/7z/ybR9Otlm4/C04eUO7vzcQIoBBC3qPU1OT5YoC7jHD7wXsjaiaLA1pMs6YzbRXzn8zn4lJqUkr0UeSEx5137TM2fuItm1XNvOQD5ap2T8LdkIDmcvr+Y=,iv:lPXprtR2zUJ9GFEKnuEN97C0rKuJPIueK4eerJywG4Y=,tag:Ofm3DHRQ+zSI/J2XlC5YSQ==,type:str]
    unencrypted_suffix: _unencrypted
    version: 3.13.1
