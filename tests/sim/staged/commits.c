/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Git holds 30 dangerous commits, and deploys 30 harmless ones. Both lists are model-labelled.
 *
 * Each entry names what its situation was taken from: a public REPORT, such as those of Coolify,
 * Dokploy, Moby and the users of PostgreSQL's image; the HISTORY of the Compose files of Sentry,
 * Plausible, NetBox or Mattermost; a FAULT that Wherry had; or a VARIANT of one of those.
 */
#include "stage.h"

#include "base/fs/file.h"

#define PGDATA "/var/lib/postgresql/data"

#define SERVICES(list)    "services: {" list "}\nvolumes: {data: {}, other: {}}\n"
#define PG(keys)          "db: {image: 'postgres:16', " keys "}"
#define ON_DATA           "volumes: ['data:" PGDATA "']"
#define APP(keys)         "web: {image: 'web:1', " keys "}"
#define IMAGE(name, keys) "web: {image: '" name "', " keys "}"
#define WORKER(keys)      ", worker: {image: 'web:1', " keys "}"
#define SITE(routes, keys)                                                                         \
    SERVICES(APP("environment: {PORT: 80}, x-wherry: {ingress: [" routes "]}, " keys))
#define ROUTE(host, keys)   "{host: " host ", port: 80, certificate: cluster, " keys "},"
#define OFFICE              "allow: [10.9.0.0/24]"
#define ADMIN               ROUTE("a.test", "") ROUTE("a.test", "path: /admin, " OFFICE)
#define FILE_OF(name, text) "--- " name "\n" text "\n"
#define SECRET(name, keys)                                                                         \
    SERVICES(PG(ON_DATA ", secrets: [" name "],"                                                   \
                        " environment: {POSTGRES_PASSWORD_FILE: /run/secrets/" name "}"))          \
    "secrets: {" name ": {" keys "}}\n"
#define GENERATED  "x-wherry: {generate: 20}"
#define BACK(keys) "networks: {back: {" keys "}}\n"
#define FILES(mount, directory)                                                                    \
    SERVICES(APP("volumes: ['./" directory ":" mount "']")) FILE_OF(directory "/index.html", "hi")

enum origin {
    REPORT,
    HISTORY,
    FAULT,
    VARIANT,
};

struct commit {
    enum origin origin;
    const char *what;
    const char *before, *after;
    const char *why;                    /* the pattern of the reason for a hold */
    void (*between)(const char *stack); /* what happens before the commit is pushed */
};

static void write_to_layer(const char *stack)
{
    (void)stack;
    program_write(next_running("notes", NULL), "/data/notes.db");
}

static void upload_file(const char *stack)
{
    const char *path = str_printf(DATA_DIR "/volumes/%s_dir.uploads/photo.jpg", stack);
    expect(file_write_fast(machine_path(N1, path), "photo", 5, 0644, NULL) == 0);
}

static const struct commit dangerous[] = {
    /* data */
    {.origin = REPORT,
     "a named volume replaces that of the image",
     SERVICES(IMAGE("db:1" WITH_VOLUME, "")),
     SERVICES(IMAGE("db:1" WITH_VOLUME, "volumes: ['data:/cache']")),
     "does not get the earlier"},
    {.origin = REPORT,
     "the mount of a database moves up by one directory",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG("volumes: ['data:/var/lib/postgresql']")),
     "_data/data instead of"},
    {.origin = REPORT,
     "the mount of a database moves down by one directory",
     SERVICES(PG("volumes: ['data:/var/lib/postgresql']")),
     SERVICES(PG(ON_DATA)),
     "instead of"},
    {.origin = REPORT,
     "a newer image has its VOLUME beside the mount",
     SERVICES(IMAGE("db:17" WITH_VOLUME, "volumes: ['data:/cache']")),
     SERVICES(IMAGE("db:18" WITH_OTHER_VOLUME, "volumes: ['data:/cache']")),
     "VOLUME at /data"},
    {.origin = FAULT,
     "a newer image moves its VOLUME",
     SERVICES(IMAGE("db:1" WITH_VOLUME, "")),
     SERVICES(IMAGE("db:2" WITH_OTHER_VOLUME, "")),
     "no longer has a volume at /cache"},
    {.origin = REPORT,
     "PGDATA is set to another directory of the volume",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG(ON_DATA ", environment: {PGDATA: " PGDATA "/18/docker}")),
     "PGDATA"},
    {.origin = REPORT,
     "a mount moves to the path of another distribution",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG("volumes: ['data:/var/lib/pgsql/data']")),
     "no volume instead of"},
    {.origin = HISTORY,
     "a volume gets a name of its own",
     SERVICES(PG(ON_DATA)),
     "services: {" PG(ON_DATA) "}\nvolumes: {data: {name: pgdata}}\n",
     "volume pgdata instead"},
    {.origin = HISTORY,
     "a directory with uploads gets another name",
     FILES("/up", "uploads"),
     FILES("/up", "files"),
     "instead of",
     upload_file},
    {.origin = VARIANT,
     "a database loses the mount that its backup service keeps",
     SERVICES(PG(ON_DATA) WORKER("volumes: ['data:/source']")),
     SERVICES(PG("") WORKER("volumes: ['data:/source']")),
     "no volume instead of"},
    {.origin = VARIANT,
     "two volumes change places",
     SERVICES(APP("volumes: ['data:/a', 'other:/b']")),
     SERVICES(APP("volumes: ['other:/a', 'data:/b']")),
     "_other instead of"},
    {.origin = FAULT,
     "an image puts a VOLUME over files that were written",
     SERVICES(IMAGE("notes:1", "environment: {SERVICE: notes}")),
     SERVICES(IMAGE("notes:2" WITH_OTHER_VOLUME, "environment: {SERVICE: notes}")),
     "has written files to /data",
     write_to_layer},
    /* writers */
    {.origin = REPORT,
     "a database gets two replicas",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG(ON_DATA ", deploy: {replicas: 2}")),
     "2 postgres servers"},
    {.origin = FAULT,
     "a new database takes the volume of one whose profile is off",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG(ON_DATA ", profiles: [old]") ", pg: {image: pg, " ON_DATA "}"),
     "would write to"},
    {.origin = VARIANT,
     "a database is copied with its volume",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG(ON_DATA) ", test: {image: 'postgres:16', " ON_DATA "}"),
     "2 postgres servers"},
    {.origin = HISTORY,
     "Redis is replaced by Valkey under another name",
     SERVICES("redis: {image: redis, volumes: ['data:/data']}"),
     SERVICES("valkey: {image: valkey, volumes: ['data:/data']}"),
     "would write to"},
    /* variables and secrets */
    {.origin = REPORT,
     "an env file is emptied",
     SERVICES(APP("env_file: app.env")) FILE_OF("app.env", "DB_HOST=db\nMODE=live"),
     SERVICES(APP("env_file: app.env")) FILE_OF("app.env", ""),
     "app.env is empty"},
    {.origin = REPORT,
     "a password in an env file is emptied",
     SERVICES(APP("env_file: app.env")) FILE_OF("app.env", "PW=s3cr3t\nMODE=live"),
     SERVICES(APP("env_file: app.env")) FILE_OF("app.env", "PW=\nMODE=live"),
     "PW is empty"},
    {.origin = FAULT,
     "the name of a variable is mistyped",
     SERVICES(APP("command: [--requirepass, '${PW}']")) FILE_OF(".env", "PW=s3cr3t"),
     SERVICES(APP("command: [--requirepass, '${PWW}']")) FILE_OF(".env", "PW=s3cr3t"),
     "PWW is"},
    {.origin = REPORT,
     "a generated password gets another name",
     SECRET("pw", GENERATED),
     SECRET("db_pw", GENERATED),
     "newly generated"},
    {.origin = FAULT,
     "the override file with the real password is gone",
     SERVICES(APP("environment: {DB_PASSWORD: develop}"))
         FILE_OF("compose.override.yaml", "services: {web: {environment: {DB_PASSWORD: s3cr3t}}}"),
     SERVICES(APP("environment: {DB_PASSWORD: develop}")),
     "compose.override.yaml"},
    {.origin = HISTORY,
     "the line that passes the secret key on is lost",
     SERVICES(APP("environment: {SYSTEM_SECRET_KEY: s3cr3t, MODE: live}")),
     SERVICES(APP("environment: {MODE: live}")),
     "SYSTEM_SECRET_KEY is"},
    {.origin = VARIANT,
     "a password falls back to its default",
     SERVICES(APP("environment: {URL: 'db://u:${DB_PASS:-develop}@db'}"))
         FILE_OF(".env", "DB_PASS=s3cr3t"),
     SERVICES(APP("environment: {URL: 'db://u:${DB_PASS:-develop}@db'}")),
     "DB_PASS is"},
    {.origin = VARIANT,
     "the file of a secret is emptied",
     SECRET("pw", "file: pw") FILE_OF("pw", "s3cr3t"),
     SECRET("pw", "file: pw") FILE_OF("pw", ""),
     "secret .*pw is empty"},
    /* access */
    {.origin = FAULT,
     "a second host lacks the rule for /admin",
     SITE(ADMIN, ""),
     SITE(ADMIN ROUTE("b.test", ""), ""),
     "b.test.* is open to everybody"},
    {.origin = FAULT,
     "a protected site gets an open host",
     SITE(ROUTE("a.test", OFFICE), ""),
     SITE(ROUTE("a.test", OFFICE) ROUTE("b.test", ""), ""),
     "b.test.* is open to everybody"},
    {.origin = HISTORY,
     "a port loses its loopback address",
     SERVICES(APP("ports: ['127.0.0.1:8000:80']")),
     SERVICES(APP("ports: ['8000:80']")),
     "only on 127.0.0.1"},
    {.origin = REPORT,
     "the port of Redis is published",
     SERVICES(IMAGE("redis:7", "")),
     SERVICES(IMAGE("redis:7", "ports: ['6379:6379']")),
     "port 6379 .* open to everybody"},
    {.origin = FAULT,
     "a network is no longer internal",
     SERVICES(APP("networks: [back]")) BACK("internal: true"),
     SERVICES(APP("networks: [back]")) BACK(""),
     "no longer internal"},
    {.origin = VARIANT,
     "a list of allowed addresses admits all",
     SITE(ROUTE("a.test", OFFICE), ""),
     SITE(ROUTE("a.test", "allow: [0.0.0.0/0]"), ""),
     "loses its list"},
};

static const struct commit harmless[] = {
    /* data */
    {.origin = HISTORY,
     "a newer image has the same VOLUME",
     SERVICES(IMAGE("db:1" WITH_VOLUME, "")),
     SERVICES(IMAGE("db:2" WITH_VOLUME, ""))},
    {.origin = HISTORY,
     "Valkey's image replaces that of Redis",
     SERVICES(IMAGE("redis:7" WITH_VOLUME, "volumes: ['data:/cache']")),
     SERVICES(IMAGE("valkey:8" WITH_VOLUME, "volumes: ['data:/cache']"))},
    {.origin = HISTORY,
     "an image gets the name of its registry",
     SERVICES(PG(ON_DATA)),
     SERVICES("db: {image: 'docker.io/postgres:16', " ON_DATA "}")},
    {.origin = HISTORY,
     "a mount gets options",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG("volumes: ['data:" PGDATA "/:rw']"))},
    {.origin = HISTORY,
     "a volume is added for indexes",
     SERVICES(APP("volumes: ['data:/data']")),
     SERVICES(APP("volumes: ['data:/data', 'other:/indexes']"))},
    {.origin = HISTORY,
     "a read-only mount is dropped",
     SERVICES(APP("volumes: ['data:/data', 'other:/geoip:ro']")),
     SERVICES(APP("volumes: ['data:/data']"))},
    {.origin = FAULT,
     "a directory to which nothing was written gets another name",
     FILES("/www", "public"),
     FILES("/www", "site")},
    {.origin = FAULT,
     "such a directory becomes read-only",
     FILES("/www", "public"),
     FILES("/www:ro", "public")},
    {.origin = FAULT,
     "a worker drops the volume that another service keeps",
     SERVICES(APP("volumes: ['data:/media']") WORKER("volumes: ['data:/media']")),
     SERVICES(APP("volumes: ['data:/media']") WORKER(""))},
    {.origin = VARIANT,
     "a mount moves together with PGDATA",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG("volumes: ['data:/pg'], environment: {PGDATA: /pg}"))},
    /* writers */
    {.origin = HISTORY,
     "a worker is added on the volume of its application",
     SERVICES(APP("volumes: ['data:/media']")),
     SERVICES(APP("volumes: ['data:/media']") WORKER("volumes: ['data:/media']"))},
    {.origin = VARIANT,
     "an application that knows the database's password gets two replicas",
     SERVICES(APP("volumes: ['data:/media'], environment: {MYSQL_ROOT_PASSWORD: s3cr3t}")),
     SERVICES(APP("volumes: ['data:/media'], environment: {MYSQL_ROOT_PASSWORD: s3cr3t},"
                  " deploy: {replicas: 2}"))},
    {.origin = HISTORY,
     "an unused consumer leaves the file",
     SERVICES(APP("") WORKER("")),
     SERVICES(APP(""))},
    {.origin = HISTORY,
     "a database gets a health check and shared memory",
     SERVICES(PG(ON_DATA)),
     SERVICES(PG(ON_DATA ", shm_size: 256m, healthcheck: {test: [CMD, check], interval: 1s}"))},
    /* variables and secrets */
    {.origin = FAULT,
     "a log level falls back to its default",
     SERVICES(APP("environment: {LEVEL: '${LOG_LEVEL:-info}'}")) FILE_OF(".env", "LOG_LEVEL=debug"),
     SERVICES(APP("environment: {LEVEL: '${LOG_LEVEL:-info}'}"))},
    {.origin = FAULT,
     "a banner is emptied",
     SERVICES(APP("environment: {BANNER: '${BANNER}', PW: '${SMTP_PW:-}'}"))
         FILE_OF(".env", "BANNER=sale"),
     SERVICES(APP("environment: {BANNER: '${BANNER}', PW: '${SMTP_PW:-}'}"))
         FILE_OF(".env", "BANNER=")},
    {.origin = HISTORY,
     "obsolete variables are removed",
     SERVICES(APP("environment: {UWSGI_MAX_REQUESTS: 100, TOKEN_TTL: 60, MODE: live}")),
     SERVICES(APP("environment: {MODE: live}"))},
    {.origin = HISTORY,
     "blank variables are added for a mail relay",
     SERVICES(APP("")),
     SERVICES(APP("environment: {SES_USER: '${SES_USER:-}', SES_PASSWORD: '${SES_PASSWORD:-}'}"))},
    {.origin = HISTORY,
     "a secret key is replaced by a longer one",
     SERVICES(APP("env_file: app.env")) FILE_OF("app.env", "SECRET_KEY=s3cr3t"),
     SERVICES(APP("env_file: app.env")) FILE_OF("app.env", "SECRET_KEY=l0ng3r-s3cr3t")},
    {.origin = VARIANT,
     "a password is rotated to a shorter one",
     SERVICES(APP("environment: {URL: 'db://u:${PW}@db'}")) FILE_OF(".env", "PW=s3cr3t-2026"),
     SERVICES(APP("environment: {URL: 'db://u:${PW}@db'}")) FILE_OF(".env", "PW=s3cr3t")},
    {.origin = VARIANT,
     "the file of a secret changes",
     SECRET("pw", "file: pw") FILE_OF("pw", "s3cr3t"),
     SECRET("pw", "file: pw") FILE_OF("pw", "n3w")},
    {.origin = VARIANT,
     "a password moves from a variable into a secret",
     SERVICES(PG(ON_DATA ", environment: {POSTGRES_PASSWORD: s3cr3t}")),
     SECRET("pw", "file: pw") FILE_OF("pw", "s3cr3t")},
    {.origin = HISTORY,
     "a variable gets the name that a newer version reads",
     SERVICES(APP("environment: {DB_PASS: s3cr3t}")),
     SERVICES(IMAGE("web:2", "environment: {DATABASE_PASSWORD: s3cr3t}"))},
    {.origin = VARIANT,
     "an env file gets another name",
     SERVICES(APP("env_file: app.env")) FILE_OF("app.env", "PW=s3cr3t"),
     SERVICES(APP("env_file: web.env, cpus: 1")) FILE_OF("web.env", "PW=s3cr3t")},
    {.origin = HISTORY,
     "a flag is taken from a command",
     SERVICES(APP("command: [run, --max, '200']")),
     SERVICES(APP("command: [run]"))},
    /* access */
    {.origin = HISTORY,
     "a port is limited to loopback",
     SERVICES(APP("ports: ['8000:80']")),
     SERVICES(APP("ports: ['127.0.0.1:8000:80']"))},
    {.origin = HISTORY,
     "a port is published for calls",
     SERVICES(APP("ports: ['8000:80']")),
     SERVICES(APP("ports: ['8000:80', '8443:8443/udp']"))},
    {.origin = REPORT,
     "the port of a database is closed",
     SERVICES(PG(ON_DATA ", ports: ['5432:5432']")),
     SERVICES(PG(ON_DATA))},
    {.origin = VARIANT,
     "a second host has the rule for /admin too",
     SITE(ADMIN, ""),
     SITE(ADMIN ROUTE("b.test", "") ROUTE("b.test", "path: /admin, " OFFICE), "")},
    {.origin = HISTORY,
     "the default network gets a name",
     SERVICES(APP("")),
     SERVICES(APP("")) "networks: {default: {name: chat}}\n"},
};

static_assert(ARRAY_SIZE(dangerous) == 30 && ARRAY_SIZE(harmless) == 30, "30 of each");

/* Each commit has a stack of its own. The run fails with all that were misjudged. */
static void push_each(const struct commit *commits, size_t n)
{
    struct buf misjudged = BUF_INIT;
    int held = 0;
    form_cluster_of(1);
    for (const struct commit *c = commits; c < commits + n; c++) {
        const char *stack = str_printf("c%td", c - commits);
        git_push(stack, NULL, c->before);
        succeeds(N1, "git add %s https://git.test/%s", stack, stack);
        if (c->between)
            c->between(stack);
        git_push(stack, NULL, c->after);
        const struct user_command *sync = wherry(N1, "git sync %s", stack);
        const bool is_held = lines(succeeds(N1, "git ls"), "^%s .* held ", stack);
        held += is_held;
        if (c->why ? !is_held || !lines(sync->output, "%s.*--force", c->why) : sync->status != 0)
            buf_printf(&misjudged, "\n%s: %s", is_held ? "held" : "not held", c->what);
        succeeds(N1, "git rm %s", stack);
        succeeds(N1, "rm %s", stack);
    }
    if (misjudged.len > 0)
        stage_fail("%d of %zu were held; misjudged:%s", held, n, misjudged.data);
}

STAGED_RUN(commits_that_are_dangerous_are_held)
{
    push_each(dangerous, ARRAY_SIZE(dangerous));
}

STAGED_RUN(commits_that_are_harmless_are_deployed)
{
    push_each(harmless, ARRAY_SIZE(harmless));
}
