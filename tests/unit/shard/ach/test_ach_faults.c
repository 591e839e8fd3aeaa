/* One fault each, and beside it what is right: the rule fires for the one and is silent for the other. The sums of the
 * file follow the edit, so that nothing else is wrong; where a sum is the fault they don't. What is right is also
 * taken by the strict judge of our own files, and no fault passes it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "shard/ach/verify/check.h"
#include "shard/ach/verify/verify.h"

#define LINE_SIZE (ACH_RECORD_SIZE + 1)
#define LINES 20
#define CONTROL 13

/* 1 header, 2 batch PPD, 3 4 entries, 5 control, 6 batch CCD, 7 entry, 8 addenda, 9 control,
 * 10 batch WEB, 11 entry, 12 control, 13 file control, 14 to 20 nines. */
static char golden[LINES * LINE_SIZE + 1];

static int load(void **state)
{
    (void)state;
    FILE *file = fopen(SHARDGATE_TEST_DIR "/golden/nacha_example.ach", "rb");
    if (file == NULL) {
        return -1;
    }
    size_t n = fread(golden, 1, sizeof golden, file);
    (void)fclose(file);
    return n == sizeof golden - 1 ? 0 : -1;
}

struct edit {
    size_t line, position;
    const char *text;
};

struct fault {
    const char *what;
    size_t line, position;
    const char *wrong, *right;
    const char *told;     /* Of the wrong one: "LINE:COLUMN rule". */
    struct edit given[3]; /* Of both. */
};

static const struct fault faults[] = {
    /* --- File header --- */
    {"priority code", 1, 2, "02", "01", "1:2 file-header"},
    {"destination's check digit", 1, 4, " 091000018", " 091000019", "1:5 check-digit"},
    {"destination of zeros", 1, 4, " 000000000", " 011000015", "1:5 check-digit, 1:4 mandatory-field"},
    {"no destination", 1, 4, "          ", " 091000019", "1:5 check-digit, 1:4 mandatory-field"},
    {"no origin", 1, 14, "          ", "0000000000", "1:14 mandatory-field"},
    {"31 November", 1, 24, "261131", "261123", "1:24 file-header"},
    {"29 February of a common year", 1, 24, "260229", "240229", "1:24 file-header"},
    {"month 13", 1, 24, "261301", "261101", "1:24 file-header"},
    {"day 0", 1, 24, "261100", "261101", "1:24 file-header"},
    {"24:00", 1, 30, "2400", "0000", "1:30 file-header"},
    {"12:60", 1, 30, "1260", "1259", "1:30 file-header"},
    {"modifier in lower case", 1, 34, "a", "Z", "1:34 file-header"},
    {"modifier that is a sign", 1, 34, "-", "0", "1:34 file-header"},
    {"no modifier", 1, 34, " ", "9", "1:34 file-header"},
    {"record size", 1, 35, "095", "094", "1:35 file-header"},
    {"blocking factor", 1, 38, "09", "10", "1:35 file-header"},
    {"format code", 1, 40, "2", "1", "1:35 file-header"},
    {"a control character in the destination's name", 1, 41, "\x1f", " ", "1:41 characters"},
    {"a byte behind ASCII in the origin's name", 1, 64, "\x7f", "~", "1:64 characters"},
    {"half a letter of UTF-8 in the reference", 1, 87, "\xc3", "C", "1:87 characters"},
    /* --- Batch header --- */
    {"service class of nobody", 2, 2, "210", "200", "2:2 service-class"},
    {"service class of ADV", 2, 2, "280", "220", "2:2 service-class"},
    {"credits in a batch of debits", 10, 2, "220", "225", "11:2 service-class"},
    {"debits in a batch of credits", 6, 2, "225", "220", "7:2 service-class"},
    {"no company name", 2, 5, "                ", "X               ", "2:5 mandatory-field"},
    {"company name of zeros", 2, 5, "0000000000000000", "0000000000000001", "2:5 mandatory-field"},
    {"a tab in the discretionary data", 2, 21, "\t", "x", "2:21 characters"},
    {"no company id", 2, 41, "          ", "         1", "2:41 mandatory-field"},
    {"company id of zeros", 2, 41, "0000000000", "0000000001", "2:41 mandatory-field"},
    {"entry class in lower case", 2, 51, "ppd", "PPD", "2:51 entry-class"},
    {"entry class of nobody", 2, 51, "PPP", "CCD", "2:51 entry-class"},
    {"no entry class", 2, 51, "   ", "PPD", "2:51 entry-class"},
    {"no description", 2, 54, "          ", "X         ", "2:54 mandatory-field"},
    {"description of zeros", 2, 54, "0000000000", "0000000001", "2:54 mandatory-field"},
    {"Payroll", 2, 54, "Payroll   ", "PAYROLL   ", "2:54 batch-header"},
    {"Reversal", 2, 54, "Reversal  ", "REVERSAL  ", "2:54 batch-header"},
    {"Reclaim", 2, 54, "Reclaim   ", "RECLAIM   ", "2:54 batch-header"},
    {"Nonsettled", 2, 54, "Nonsettled", "NONSETTLED", "2:54 batch-header"},
    {"Return Fee", 2, 54, "Return Fee", "RETURN FEE", "2:54 batch-header"},
    {"Autoenroll", 2, 54, "Autoenroll", "AUTOENROLL", "2:54 batch-header"},
    {"No Check", 2, 54, "No Check  ", "NO CHECK  ", "2:54 batch-header"},
    {"Purchase", 10, 54, "Purchase  ", "PURCHASE  ", "10:54 batch-header"},
    {"a tab in the descriptive date", 2, 64, "\t", "S", "2:64 characters"},
    {"31 November as the effective date", 2, 70, "261131", "261130", "2:70 effective-date"},
    {"no effective date", 2, 70, "      ", "261124", "2:70 characters, 2:70 effective-date"},
    {"a date before the file was made", 2, 70, "261120", "261123", "2:70 effective-date"},
    {"a Saturday", 2, 70, "261128", "261127", "2:70 effective-date"},
    {"a Sunday", 2, 70, "261129", "261130", "2:70 effective-date"},
    {"New Year", 2, 70, "270101", "261231", "2:70 effective-date"},
    {"Martin Luther King's birthday", 2, 70, "270118", "270119", "2:70 effective-date"},
    {"Washington's birthday", 2, 70, "270215", "270216", "2:70 effective-date"},
    {"Memorial Day", 2, 70, "270531", "270524", "2:70 effective-date"},
    {"Juneteenth", 2, 70, "280619", "270618", "2:70 effective-date"},
    {"Independence Day, a Sunday", 2, 70, "270705", "270706", "2:70 effective-date"},
    {"Labor Day", 2, 70, "270906", "270907", "2:70 effective-date"},
    {"Columbus Day", 2, 70, "271011", "271012", "2:70 effective-date"},
    {"Veterans Day", 2, 70, "271111", "271112", "2:70 effective-date"},
    {"Thanksgiving", 2, 70, "261126", "261127", "2:70 effective-date"},
    {"Christmas", 2, 70, "261225", "261224", "2:70 effective-date"},
    {"a settlement date, which is the operator's", 2, 76, "328", "   ", "2:76 batch-header"},
    {"originator status 3", 2, 79, "3", "2", "2:79 batch-header"},
    {"originator status of ADV", 2, 79, "0", "1", "2:79 batch-header"},
    {"originating DFI that is not the trace's", 10, 80, "12210528", "12210527", "11:80 trace-number"},
    {"batch number twice", 6, 88, "0000001", "0000002", "6:88 batch-number"},
    {"batch number 0", 2, 88, "0000000", "0000001", "2:88 batch-number"},
    {"batch number of letters", 10, 88, "000000C", "0000003", "10:94 characters, 12:94 characters"},
    /* --- Entries --- */
    {"transaction code 20", 3, 2, "20", "22", "3:2 transaction-code, 5:33 totals, 13:44 totals"},
    {"transaction code 25", 11, 2, "25", "27", "11:2 transaction-code, 12:21 totals, 13:32 totals"},
    {"transaction code 30", 3, 2, "30", "32", "3:2 transaction-code, 5:33 totals, 13:44 totals"},
    {"transaction code 35", 11, 2, "35", "37", "11:2 transaction-code, 12:21 totals, 13:32 totals"},
    {"transaction code 12", 3, 2, "12", "42", "3:2 transaction-code, 5:33 totals, 13:44 totals"},
    {"transaction code 81", 3, 2, "81", "52",
     "3:2 transaction-code, 4:2 transaction-code, 5:33 totals, 13:44 totals"},
    {"transaction code 57", 11, 2, "57", "47", "11:2 transaction-code, 12:21 totals, 13:32 totals"},
    {"a loan is debited", 11, 2, "55", "27", "11:2 transaction-code"},
    {"a loan is debited, and taken back nothing",
     10,
     54,
     "PURCHASE  ",
     "REVERSAL  ",
     "11:2 transaction-code",
     {{11, 2, "55"}}},
    {"a return among forward entries", 4, 2, "21", "22", "4:2 transaction-code"},
    {"a debit among credits", 4, 2, "27", "32", "4:2 service-class"},
    {"a credit among debits", 11, 2, "22", "37", "11:2 service-class"},
    {"a payment of nothing", 3, 2, "22", "23", "3:30 amount", {{3, 30, "0000000000"}}},
    {"the same into savings", 3, 2, "32", "33", "3:30 amount", {{3, 30, "0000000000"}}},
    {"the same into a ledger", 3, 2, "42", "43", "3:30 amount", {{3, 30, "0000000000"}}},
    {"the same into a loan", 3, 2, "52", "53", "3:30 amount", {{3, 30, "0000000000"}}},
    {"a debit of nothing", 11, 2, "27", "28", "11:30 amount", {{11, 30, "0000000000"}}},
    {"the same from savings", 11, 2, "37", "38", "11:30 amount", {{11, 30, "0000000000"}}},
    {"the same from a ledger", 11, 2, "47", "48", "11:30 amount", {{11, 30, "0000000000"}}},
    {"a prenote with an amount", 3, 30, "0000000001", "0000000000", "3:30 amount", {{3, 2, "23"}}},
    {"a debit's prenote with an amount", 11, 30, "0000000001", "0000000000", "11:30 amount", {{11, 2, "28"}}},
    {"remittance data with money, by its code without",
     7,
     30,
     "0000000001",
     "0000000000",
     "7:30 amount",
     {{7, 2, "24"}}},
    {"the same, into savings", 7, 30, "0000000001", "0000000000", "7:30 amount", {{7, 2, "34"}}},
    {"the same, into a ledger", 7, 30, "0000000001", "0000000000", "7:30 amount", {{7, 2, "44"}}},
    {"remittance data without money is not for people",
     6,
     51,
     "PPD",
     "CCD",
     "7:2 transaction-code",
     {{7, 2, "24"}, {7, 30, "0000000000"}}},
    {"receiving DFI's check digit", 3, 12, "2", "1", "3:12 check-digit"},
    {"two digits changed places", 3, 4, "20100002", "02100002", "3:12 check-digit"},
    {"receiving DFI without its zero", 3, 4, "21000021 ", "021000021", "3:12 characters"},
    {"receiving DFI of zeros", 3, 4, "000000000", "011000015", "3:12 check-digit"},
    {"no account", 3, 13, "                 ", "1                ", "3:13 mandatory-field"},
    {"account behind a blank", 3, 13, " 4410023", "44-10023", "3:13 mandatory-field"},
    {"amount with a blank", 3, 30, "   0152075", "0000152075", "3:30 characters, 5:33 totals, 13:44 totals"},
    {"amount with a point", 3, 30, "00001520.7", "0000015207", "3:38 characters"},
    {"amount with a sign", 3, 30, "-000000001", "0000000001", "3:30 characters, 5:33 totals, 13:44 totals"},
    {"no name, PPD", 3, 55, "                      ", "X                     ", "3:55 mandatory-field"},
    {"no name, CCD", 7, 55, "                      ", "X                     ", "7:55 mandatory-field"},
    {"no name, WEB", 11, 55, "                      ", "X                     ", "11:55 mandatory-field"},
    {"name of zeros", 11, 55, "0000000000000000000000", "0000000000000000000001", "11:55 mandatory-field"},
    {"a control character in a name", 3, 60, "\x01", " ", "3:60 characters"},
    {"addenda told and not there", 3, 79, "1", "0", "3:79 addenda"},
    {"addenda there and not told", 7, 79, "0", "1", "7:79 addenda"},
    {"no addenda indicator", 3, 79, " ", "0", "3:79 characters"},
    {"addenda indicator 2", 7, 79, "2", "1", "7:79 addenda"},
    {"trace of another bank", 11, 80, "12210528", "12210527", "11:80 trace-number"},
    {"the same trace twice", 4, 80, "122105270000001", "122105270000002", "4:80 trace-number"},
    {"traces that descend", 4, 80, "122105270000000", "122105270000002", "4:80 trace-number"},
    {"trace with a letter", 11, 80, "12210527000000D", "122105270000004", "11:94 characters"},
    /* --- Addenda --- */
    {"addenda number 0", 8, 84, "0000", "0001", "8:84 addenda"},
    {"addenda number 2", 8, 84, "0002", "0001", "8:84 addenda"},
    {"addenda number with blanks", 8, 84, "   1", "0001", "8:84 characters"},
    {"addenda of another entry", 8, 88, "0000004", "0000003", "8:88 addenda"},
    {"a control character in addenda", 8, 4, "\x1b", "[", "8:4 characters"},
    /* --- By entry class --- */
    {"PPD with a zero-dollar code", 3, 2, "24", "23", "3:2 transaction-code", {{3, 30, "0000000000"}}},
    {"CTX with fewer addenda than it says",
     7,
     55,
     "0002",
     "0001",
     "7:55 addenda",
     {{6, 51, "CTX"}, {7, 59, "TOOLWORKS         "}}},
    {"CTX that says nothing of its addenda",
     7,
     55,
     "    ",
     "0001",
     "7:55 characters",
     {{6, 51, "CTX"}, {7, 59, "TOOLWORKS         "}}},
    {"CTX without a name",
     7,
     59,
     "                ",
     "X               ",
     "7:59 mandatory-field",
     {{6, 51, "CTX"}, {7, 55, "0001"}, {7, 75, "  "}}},
    {"CTX with text where nothing belongs",
     7,
     75,
     "X ",
     "  ",
     "7:75 characters",
     {{6, 51, "CTX"}, {7, 55, "0001TOOLWORKS       "}}},
    {"TEL that pays", 11, 2, "22", "27", "11:2 transaction-code", {{10, 2, "200"}, {10, 51, "TEL"}}},
    {"TEL that pays, and takes nothing back",
     10,
     54,
     "PURCHASE  ",
     "REVERSAL  ",
     "11:2 transaction-code",
     {{10, 2, "220"}, {10, 51, "TEL"}, {11, 2, "22"}}},
    {"TEL without a name",
     11,
     55,
     "                      ",
     "X                     ",
     "11:55 mandatory-field",
     {{10, 51, "TEL"}}},
    {"ARC that pays", 11, 2, "22", "27", "11:2 transaction-code", {{10, 2, "200"}, {10, 51, "ARC"}}},
    {"ARC without the check's number",
     11,
     40,
     "               ",
     "1              ",
     "11:40 mandatory-field",
     {{10, 51, "ARC"}}},
    {"ARC of a cent too much", 11, 30, "0002500001", "0002500000", "11:30 amount", {{10, 51, "ARC"}}},
    {"BOC that pays", 11, 2, "32", "37", "11:2 transaction-code", {{10, 2, "200"}, {10, 51, "BOC"}}},
    {"BOC without the check's number",
     11,
     40,
     "               ",
     "1              ",
     "11:40 mandatory-field",
     {{10, 51, "BOC"}}},
    {"BOC of a cent too much", 11, 30, "0002500001", "0002500000", "11:30 amount", {{10, 51, "BOC"}}},
    {"POP that pays",
     11,
     2,
     "22",
     "27",
     "11:2 transaction-code",
     {{10, 2, "200"}, {10, 51, "POP"}, {11, 40, "000012345NYC NY"}}},
    {"POP without the check's number",
     11,
     40,
     "         ",
     "1        ",
     "11:40 mandatory-field",
     {{10, 51, "POP"}, {11, 49, "NYC NY"}}},
    {"POP without the city",
     11,
     49,
     "    ",
     "NYC ",
     "11:49 mandatory-field",
     {{10, 51, "POP"}, {11, 40, "000012345NYC NY"}}},
    {"POP without the state",
     11,
     53,
     "  ",
     "NY",
     "11:49 mandatory-field",
     {{10, 51, "POP"}, {11, 40, "000012345NYC NY"}}},
    {"POP of a cent too much",
     11,
     30,
     "0002500001",
     "0002500000",
     "11:30 amount",
     {{10, 51, "POP"}, {11, 40, "000012345NYC NY"}}},
    {"RCK that pays",
     11,
     2,
     "22",
     "27",
     "11:2 transaction-code",
     {{10, 2, "200"}, {10, 51, "RCKREDEPCHECK"}}},
    {"RCK under another description",
     10,
     54,
     "PURCHASE  ",
     "REDEPCHECK",
     "10:54 batch-header",
     {{10, 51, "RCK"}}},
    {"RCK without the check's number",
     11,
     40,
     "               ",
     "1              ",
     "11:40 mandatory-field",
     {{10, 51, "RCKREDEPCHECK"}}},
    {"RCK of a cent too much",
     11,
     30,
     "0000250000",
     "0000249999",
     "11:30 amount",
     {{10, 51, "RCKREDEPCHECK"}}},
    {"RCK without a name",
     11,
     55,
     "                      ",
     "X                     ",
     "11:55 mandatory-field",
     {{10, 51, "RCKREDEPCHECK"}}},
    /* --- Batch control --- */
    {"control of another service class", 5, 2, "200", "220", "5:2 control-record"},
    {"an entry more than there are", 5, 5, "000003", "000002", "5:5 count"},
    {"addenda that were not counted", 9, 5, "000001", "000002", "9:5 count"},
    {"hash", 5, 11, "0003240156", "0003240155", "5:11 entry-hash, 13:22 entry-hash"},
    {"hash with check digits", 12, 11, "0021000021", "0002100002", "12:11 entry-hash, 13:22 entry-hash"},
    {"debits where there are none", 5, 21, "000000000001", "000000000000", "5:21 totals"},
    {"debits", 12, 21, "000000002598", "000000002599", "12:21 totals"},
    {"credits", 5, 33, "000000251974", "000000251975", "5:33 totals"},
    {"control of another company", 5, 45, "1987654322", "1987654321", "5:45 control-record"},
    {"a message authentication code", 5, 55, "\x02", " ", "5:55 characters"},
    {"something in the reserved field", 5, 74, "x", " ", "5:74 characters"},
    {"control of another DFI", 5, 80, "12210528", "12210527", "5:80 control-record"},
    {"control of another batch", 5, 88, "0000002", "0000001", "5:88 control-record"},
    /* --- File control, filler --- */
    {"a batch more than there are", 13, 2, "000004", "000003", "13:2 count"},
    {"a block more", 13, 8, "000003", "000002", "13:8 count"},
    {"blocks without the filler", 13, 8, "000001", "000002", "13:8 count"},
    {"entries without addenda", 13, 14, "00000004", "00000005", "13:14 count"},
    {"hash of the file", 13, 22, "0037567318", "0037567319", "13:22 entry-hash"},
    {"debits of the file", 13, 32, "000000002598", "000000002599", "13:32 totals"},
    {"credits of the file", 13, 44, "000001501974", "000001501975", "13:44 totals"},
    {"something in the file's reserved field", 13, 60, "0", " ", "13:60 characters"},
    {"filler of other than nines", 14, 94, "8", "9", "14:94 record-order"},
};

/* --- Sums, counted as people would ------------------------------------------------------------ */

static char *at(char *file, size_t line, size_t position)
{
    return file + (line - 1) * LINE_SIZE + position - 1;
}

static void put(char *file, const struct edit *e)
{
    memcpy(at(file, e->line, e->position), e->text, strlen(e->text));
}

static uint64_t read_number(char *file, size_t line, size_t position, int size)
{
    char text[16];
    (void)snprintf(text, sizeof text, "%.*s", size, at(file, line, position));
    return strtoull(text, NULL, 10);
}

static void put_number(char *file, size_t line, size_t position, int size, uint64_t n)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%0*llu", size, (unsigned long long)n);
    memcpy(at(file, line, position), text, (size_t)size);
}

struct sums {
    uint64_t records, hash, debit, credit;
};

static void put_control(char *file, size_t line, size_t header, const struct sums *s)
{
    put_number(file, line, 5, 6, s->records);
    put_number(file, line, 11, 10, s->hash);
    put_number(file, line, 21, 12, s->debit);
    put_number(file, line, 33, 12, s->credit);
    memcpy(at(file, line, 2), at(file, header, 2), 3);
    memcpy(at(file, line, 45), at(file, header, 41), 10);
    memcpy(at(file, line, 80), at(file, header, 80), 15);
}

static void add_up(char *file)
{
    struct sums all = {0};
    struct sums batch = {0};
    size_t header = 0;
    for (size_t line = 2; line < CONTROL; line++) {
        char type = *at(file, line, 1);
        if (type == '5') {
            header = line;
            batch = (struct sums){0};
        } else if (type == '6') {
            uint64_t cents = read_number(file, line, 30, 10);
            bool is_debit = *at(file, line, 3) >= '5';
            batch.records++;
            batch.hash += read_number(file, line, 4, 8);
            batch.debit += is_debit ? cents : 0;
            batch.credit += is_debit ? 0 : cents;
        } else if (type == '7') {
            batch.records++;
        } else {
            put_control(file, line, header, &batch);
            all = (struct sums){all.records + batch.records, all.hash + batch.hash, all.debit + batch.debit,
                                all.credit + batch.credit};
        }
    }
    put_number(file, CONTROL, 14, 8, all.records);
    put_number(file, CONTROL, 22, 10, all.hash);
    put_number(file, CONTROL, 32, 12, all.debit);
    put_number(file, CONTROL, 44, 12, all.credit);
}

/* --- Judging ------------------------------------------------------------------------------------ */

struct told {
    char text[2000];
};

static void note(void *impl, const struct ach_finding *f)
{
    struct told *t = impl;
    size_t n = strlen(t->text);
    (void)snprintf(t->text + n, sizeof t->text - n, "%s%u:%u %s", n == 0 ? "" : ", ", (unsigned)f->line,
                   f->column, ach_rule_name(f->rule));
}

/* Is it what the strict judge takes? */
static bool judge(const struct fault *f, const char *text, struct told *told)
{
    const struct edit edit = {f->line, f->position, text};
    char file[sizeof golden];
    char type = golden[(f->line - 1) * LINE_SIZE];
    char why[200];
    struct ach_check c;
    struct ach_totals totals;
    memcpy(file, golden, sizeof golden);
    for (size_t i = 0; i < 3 && f->given[i].text != NULL; i++) {
        put(file, &f->given[i]);
    }
    put(file, &edit);
    if (type != '8' && type != '9') {
        add_up(file);
    }
    told->text[0] = '\0';
    ach_check_begin(&c, DAY_NONE, note, told);
    for (size_t i = 0; i < LINES; i++) {
        ach_check_line(&c, span_of(file + i * LINE_SIZE, ACH_RECORD_SIZE));
    }
    ach_check_end(&c);
    return ach_verify(span_of(file, sizeof golden - 1), VERIFY_ALL, &totals, why, sizeof why) == SG_OK;
}

static void test_each_fault_and_its_neighbour(void **state)
{
    (void)state;
    struct told told;
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        const struct fault *f = &faults[i];
        bool passes = judge(f, f->wrong, &told);
        if (strcmp(told.text, f->told) != 0 || told.text[0] == '\0' || passes) {
            fail_msg("%s: told \"%s\", wanted \"%s\"%s", f->what, told.text, f->told,
                     passes ? "; and it passes" : "");
        }
        passes = judge(f, f->right, &told);
        if (told.text[0] != '\0' || !passes) {
            fail_msg("beside %s: told \"%s\", wanted nothing%s", f->what, told.text,
                     passes ? "" : "; and it does not pass");
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_fault_and_its_neighbour)};
    return cmocka_run_group_tests(tests, load, NULL);
}
