/* SPDX-License-Identifier: Apache-2.0 */
/*
 * surviving_data_report - the data that the nodes of a restored cluster still have on their disks.
 *
 * A cluster may lose its state while the nodes' disks survive. So before volumes are restored from
 * backups, each node reports which data it still has. This is the "survey".
 * store/apply/refound/surviving_data.h then decides which data is used instead of a backup. Until
 * that decision, the survey is stored in the restore row of the cluster's state
 * (restored_cluster.h).
 */
#ifndef WHERRY_STORE_STORAGE_SURVIVING_DATA_REPORT_H
#define WHERRY_STORE_STORAGE_SURVIVING_DATA_REPORT_H

#include "store/model.h"
#include "store/storage/slot_data.h"

enum {
    DISK_SURVEY_LEVEL = 11, /* the cluster feature level that the survey requires */
};

enum found_kind {
    FOUND_VOLUME,    /* a directory among the node's volumes */
    FOUND_DIRECTORY, /* the project directory or host directory that a volume stood for */
    FOUND_COPY,      /* one of the two copies of a volume */
    FOUND_FILE,      /* a project file that a program has changed (written_file.h) */
} WORDS(found_kind);

struct found_data {
    enum found_kind kind;
    char *name;         /* the volume's name on its node, or a written_file_name() */
    char *digest;       /* for a file: the deployed version that was changed */
    int64_t changed_ms; /* when the data was last changed, or was known to be current */
    /* The copy descends from all backups up to this time (identity_record.confirmed_ms); 0: it has
     * no history. */
    int64_t confirmed_ms FIELD(.since = 12);
} RECORD(found_data);

/* A node reports the data that it has. A long list takes several changes. */
struct change_data_found {
    int64_t node_id;
    struct found_data *found;
    size_t found_n;
    bool is_last; /* this change completes the node's report */
} RECORD(change_data_found);

/* A note for the user about a list of names. It is printed as "@before: NAMES. @after". */
struct names_note {
    char *before;
    char **names;
    size_t names_n;
    char *after;
} RECORD(names_note);

struct disk_survey {
    bool wanted; /* surviving data may be used; otherwise only project directories are sought */
    bool begun;  /* a user has started the restore, so the nodes now examine their disks */
    /* The old cluster's volumes and per-replica data. In each volume, home_name is the node that
     * held the data. */
    struct volume *volumes;
    size_t volumes_n;
    struct slot_data *slots;
    size_t slots_n;
    /* The first lines of the restore row's note. They were written on the assumption that all disks
     * are empty. */
    struct names_note *notes;
    size_t notes_n;
    struct change_data_found *reports;
    size_t reports_n;
} RECORD(disk_survey);

#endif
