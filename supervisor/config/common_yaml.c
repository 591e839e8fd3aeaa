#include "supervisor/config/common_yaml.h"

#include "proto/proposal.h"

/* four_eyes: [apply, users] */
static bool read_eyes(struct yaml_reader *r, const struct yaml_node *root, struct cluster_settings *out)
{
    struct span *names = NULL;
    size_t count = 0;
    char name[NAME_SIZE_MAX + 1];

    out->has_four_eyes = yaml_get(root, "four_eyes") != NULL;
    if (!yaml_texts(r, root, "four_eyes", EYES_CLASSES, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        unsigned k = 0;
        while (k < EYES_CLASSES && !span_is(names[i], eyes_class_name((enum eyes_class)k))) {
            k++;
        }
        if (k == EYES_CLASSES) {
            return yaml_fail(r, yaml_get(root, "four_eyes")->line,
                             "four_eyes: %s: apply, release, keys, cancel or users is expected",
                             span_cstr(names[i], name, sizeof name));
        }
        out->four_eyes |= 1u << k;
    }
    return true;
}

/* rdfi_directory: {file: PATH, unknown: hint}, or off. */
static bool read_rdfi(struct yaml_reader *r, const struct yaml_node *root, struct rdfi_settings *out)
{
    static const char *const known[] = {"file", "unknown", NULL};
    static const char *const policies[] = {"hint", "refuse", NULL};
    const struct yaml_node *n = yaml_get(root, "rdfi_directory");
    int policy = 1;

    if (n == NULL) {
        return true;
    }
    if (n->kind == YAML_SCALAR && span_is(n->text, "off")) {
        out->unknown = RDFI_OFF;
        return true;
    }
    if (n->kind == YAML_SCALAR && n->text.n > 0 && n->text.p[0] == '/') {
        out->unknown = RDFI_HINT;
        return yaml_text(r, root, "rdfi_directory", true, PATH_SIZE_MAX, &out->file);
    }
    if (n->kind != YAML_MAP) {
        return yaml_fail(
            r, n->line,
            "rdfi_directory: an absolute path, {file: PATH, unknown: hint or refuse} or off is expected");
    }
    if (!yaml_keys(r, n, "rdfi_directory", known) ||
        !yaml_text(r, n, "file", true, PATH_SIZE_MAX, &out->file) ||
        !yaml_choice(r, n, "unknown", policies, &policy)) {
        return false;
    }
    out->unknown = policy == 1 ? RDFI_HINT : RDFI_REFUSE;
    return true;
}

bool common_yaml_read(struct yaml_reader *r, const struct yaml_node *root, struct cluster_settings *out)
{
    static const char *const export_words[] = {"first", "none", NULL};
    int exported = 0;
    bool is_good =
        read_eyes(r, root, out) &&
        yaml_days(r, root, "retention", RETENTION_MIN_DAYS, RETENTION_MAX_DAYS, &out->retention_days) &&
        yaml_choice(r, root, "retention_export", export_words, &exported) && read_rdfi(r, root, &out->rdfi);
    out->exported = (enum export_need)exported;
    return is_good;
}
