a:
    - ENC[AES256_GCM,data:fwPVHA==,iv:Lp4gVqeflcZMj5UWZm6e1QR96cHTGGE/QXs6ZAd7uQo=,tag:8x0Nu5VprFgO9T8iuCldpQ==,type:float]
    - ENC[AES256_GCM,data:DQHTaA==,iv:5CsSwEHflQYCst3MVzRr/zoLItEDxDGLLuJoLy+OjVY=,tag:uLWFvHbs2VtfdwdXTN/myA==,type:float]
    - ENC[AES256_GCM,data:uQkE,iv:lA9YVi9gwaqvT0JAr7PDIrpADtZEchAJElXFOeO8FUE=,tag:daLiRUB8/41q8lmZKAK7Ew==,type:float]
    - ENC[AES256_GCM,data:xQhSVg==,iv:yIdW8p2EEs9WpAAK5FVqjS85xcr8vA1HWgMo0l6uTro=,tag:vnNc966vmkl3sYDr4ieULg==,type:str]
b_unencrypted:
    - .inf
    - -.inf
    - .nan
    - 1e+30
    - -1.5e-09
    - 1.234567895e+08
    - 5e-324
    - 1e+3x
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBZZ0k4WTBTNU1NZS94aXR5
            bDlIcjZKMjJvY1BBb1R4K1ppdTRpcXRLT2dZCllENDVsNHRqL2ViMVp2U3Btc29t
            SlFrRGRjR3A2UTVDdGlyeS85NFBhNUEKLS0tIC9Yc250NUxYUDJKaDVRdzN4NlBI
            cjNvMkNiLzBCMldwK2NWV2lEdzJ4eEkK7DEGX7CmRHFZGRSp0u0CNh03zw38nnS9
            EHDS+bmXV7Lvdd2RWd3GhaDlpM3EwIWX5ouYQG3VDnKzombcgCIJIw==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1us65je8f5m2ytfuw30fh237mpm5zg680y0qc8n2hqw59ka5p6qjq0whnnf
    lastmodified: "2026-12-31T18:52:03Z"
    mac: ENC[AES256_GCM,data:WEnFPUYyXa5OyMjm2DoxpBRs6L9aigPgOImDThjqz7TPaxbG/VWXsgB8Vu6AnwD/mImLIIlnISbIbuoO5/cBG0SKRLmBW9vYxxSxNBOyPo1i8+ELmT6NYGuI46vAaVr5xgKjSXEgpaq0t0PcDxQ+yl2Z4mGUL3liws7i70kOvns=,iv:OFxeOM7T2WlCpy9xKz80nneCMkBwHemQVKntdwRK2N4=,tag:SPOwdP7xPg4mIgK2tpQBjA==,type:str]
    unencrypted_suffix: _unencrypted
    version: 3.13.1
