/* SPDX-License-Identifier: Apache-2.0 */
/*
 * surviving_data_report - the data that the nodes of a restored cluster still have on their disks.
 *
 * A cluster may lose only its state. So before its restores begin, each node reports what it has,
 * and store/apply/refound/surviving_data.h decides what is used in place of a backup. The survey is
 * part of the restored state's row (restored_cluster.h) until then.
 */
#ifndef WHERRY_STORE_STORAGE_SURVIVING_DATA_REPORT_H
#define WHERRY_STORE_STORAGE_SURVIVING_DATA_REPORT_H

#include "store/model.h"
#include "store/storage/slot_data.h"

enum {
    DISK_SURVEY_LEVEL = 11,
};

enum found_kind {
    FOUND_VOLUME,    /* a directory among the node's volumes */
    FOUND_DIRECTORY, /* the project directory or host directory that a volume stood for */
    FOUND_COPY,      /* one of the two copies of a volume */
    FOUND_FILE,      /* a project file that a program has changed (changed_project_file.h) */
} WORDS(found_kind);

struct found_data {
    enum found_kind kind;
    char *name;   /* of the volume on its node, or written_file_name() */
    char *digest; /* of a file: the version that was changed */
    int64_t changed_ms;
} RECORD(found_data);

/* A node reports the data that it has. A long list takes several changes. */
struct change_data_found {
    int64_t node_id;
    struct found_data *found;
    size_t found_n;
    bool is_last;
} RECORD(change_data_found);

/* The sentence "@before: NAMES. @after". */
struct names_note {
    char *before;
    char **names;
    size_t names_n;
    char *after;
} RECORD(names_note);

struct disk_survey {
    bool wanted;
    bool begun; /* a user has started the restore, so the nodes look now */
    /* The old cluster's rows. Each volume has its home in home_name. */
    struct volume *volumes;
    size_t volumes_n;
    struct slot_data *slots;
    size_t slots_n;
    struct names_note *notes; /* with which the row's note begins; they assume empty disks */
    size_t notes_n;
    struct change_data_found *reports;
    size_t reports_n;
} RECORD(disk_survey);

#endif
