#include "supervisor/base/moov_layout.h"

#include <string.h>

#include "shard/ach/format/records.h"

/* clang-format off */
#define FIELD(name, field, type) {name, field##_AT, field##_SIZE, MOOV_##type}
/* For records that Shardgate passes on without interpreting them. Columns are 1-based and inclusive. */
#define COLUMNS(name, first, last, type) {name, (first) - 1, (last) - (first) + 1, MOOV_##type}
#define END {NULL, 0, 0, MOOV_TEXT}

const struct moov_field moov_file_header[] = {
    FIELD("immediateDestination", FH_DESTINATION, BANK),
    FIELD("immediateOrigin", FH_ORIGIN, BANK),
    FIELD("fileCreationDate", FH_DATE, DATE),
    FIELD("fileCreationTime", FH_TIME, TIME),
    FIELD("fileIDModifier", FH_MODIFIER, EXACT),
    FIELD("immediateDestinationName", FH_DESTINATION_NAME, TEXT),
    FIELD("immediateOriginName", FH_ORIGIN_NAME, TEXT),
    FIELD("referenceCode", FH_REFERENCE, TEXT),
    END};

#define BATCH_HEADER_END                             \
    FIELD("effectiveEntryDate", BH_EFFECTIVE, DATE), \
    FIELD("settlementDate", BH_SETTLEMENT, FIXED),   \
    FIELD("originatorStatusCode", BH_STATUS, NUMBER), \
    FIELD("ODFIIdentification", BH_ODFI, DFI),       \
    FIELD("batchNumber", BH_NUMBER, PLACE),          \
    END

static const struct moov_field batch_header[] = {
    FIELD("serviceClassCode", BH_SERVICE_CLASS, NUMBER),
    FIELD("companyName", BH_COMPANY_NAME, TEXT),
    FIELD("companyDiscretionaryData", BH_DISCRETIONARY, TEXT),
    FIELD("companyIdentification", BH_COMPANY_ID, EXACT),
    FIELD("standardEntryClassCode", BH_SEC, EXACT),
    FIELD("companyEntryDescription", BH_DESCRIPTION, TEXT),
    FIELD("companyDescriptiveDate", BH_DESCRIPTIVE_DATE, TEXT),
    BATCH_HEADER_END};

static const struct moov_field iat_header[] = {
    FIELD("serviceClassCode", BH_SERVICE_CLASS, NUMBER),
    COLUMNS("IATIndicator", 5, 20, EXACT),
    COLUMNS("foreignExchangeIndicator", 21, 22, EXACT),
    COLUMNS("foreignExchangeReferenceIndicator", 23, 23, NUMBER),
    COLUMNS("foreignExchangeReference", 24, 38, EXACT),
    COLUMNS("ISODestinationCountryCode", 39, 40, EXACT),
    FIELD("originatorIdentification", BH_COMPANY_ID, EXACT),
    FIELD("standardEntryClassCode", BH_SEC, EXACT),
    FIELD("companyEntryDescription", BH_DESCRIPTION, TEXT),
    COLUMNS("ISOOriginatingCurrencyCode", 64, 66, EXACT),
    COLUMNS("ISODestinationCurrencyCode", 67, 69, EXACT),
    BATCH_HEADER_END};

#define ENTRY_BEGIN                             \
    FIELD("transactionCode", ED_CODE, NUMBER),  \
    FIELD("RDFIIdentification", ED_RDFI, DFI),  \
    FIELD("checkDigit", ED_CHECK, DIGITS)
#define ENTRY_END                                        \
    FIELD("addendaRecordIndicator", ED_ADDENDA, PLACE), \
    FIELD("traceNumber", ED_TRACE, DIGITS),              \
    END

static const struct moov_field entry[] = {
    ENTRY_BEGIN,
    FIELD("DFIAccountNumber", ED_ACCOUNT, EXACT),
    FIELD("amount", ED_AMOUNT, NUMBER),
    FIELD("identificationNumber", ED_INDIVIDUAL_ID, TEXT),
    FIELD("individualName", ED_NAME, TEXT),
    FIELD("discretionaryData", ED_DISCRETIONARY, TEXT),
    ENTRY_END};

/* CIE and MTE entries have the name before the identification. */
static const struct moov_field name_first_entry[] = {
    ENTRY_BEGIN,
    FIELD("DFIAccountNumber", ED_ACCOUNT, EXACT),
    FIELD("amount", ED_AMOUNT, NUMBER),
    FIELD("individualName", ED_INDIVIDUAL_ID, TEXT),
    FIELD("identificationNumber", ED_NAME, EXACT),
    FIELD("discretionaryData", ED_DISCRETIONARY, TEXT),
    ENTRY_END};

static const struct moov_field iat_entry[] = {
    ENTRY_BEGIN,
    COLUMNS("addendaRecords", 13, 16, PLACE),
    FIELD("amount", ED_AMOUNT, NUMBER),
    COLUMNS("DFIAccountNumber", 40, 74, EXACT),
    COLUMNS("OFACScreeningIndicator", 77, 77, FIXED),
    COLUMNS("secondaryOFACScreeningIndicator", 78, 78, FIXED),
    ENTRY_END};

const struct moov_field moov_batch_control[] = {
    FIELD("serviceClassCode", BC_SERVICE_CLASS, NUMBER),
    FIELD("entryAddendaCount", BC_COUNT, NUMBER),
    FIELD("entryHash", BC_HASH, NUMBER),
    FIELD("totalDebit", BC_DEBIT, NUMBER),
    FIELD("totalCredit", BC_CREDIT, NUMBER),
    FIELD("companyIdentification", BC_COMPANY_ID, EXACT),
    FIELD("ODFIIdentification", BC_ODFI, DFI),
    FIELD("batchNumber", BC_NUMBER, PLACE),
    END};

const struct moov_field moov_file_control[] = {
    FIELD("batchCount", FC_BATCHES, NUMBER),
    FIELD("blockCount", FC_BLOCKS, NUMBER),
    FIELD("entryAddendaCount", FC_COUNT, NUMBER),
    FIELD("entryHash", FC_HASH, NUMBER),
    FIELD("totalDebit", FC_DEBIT, NUMBER),
    FIELD("totalCredit", FC_CREDIT, NUMBER),
    END};

#define ADDENDA(...) (const struct moov_field[]){FIELD("typeCode", AD_CODE, FIXED), __VA_ARGS__, END}
#define SEQUENCE FIELD("sequenceNumber", AD_SEQUENCE, PLACE)
#define OF_ENTRY FIELD("entryDetailSequenceNumber", AD_ENTRY, ENTRY)
#define TRACE FIELD("traceNumber", AP_TRACE, TRACE)

const struct moov_addenda moov_addenda[] = {
    {"addenda02", "02", .fields = ADDENDA(
        COLUMNS("referenceInformationOne", 4, 10, TEXT),
        COLUMNS("referenceInformationTwo", 11, 13, TEXT),
        COLUMNS("terminalIdentificationCode", 14, 19, TEXT),
        COLUMNS("transactionSerialNumber", 20, 25, TEXT),
        COLUMNS("transactionDate", 26, 29, EXACT),
        COLUMNS("authorizationCodeOrExpireDate", 30, 35, TEXT),
        COLUMNS("terminalLocation", 36, 62, TEXT),
        COLUMNS("terminalCity", 63, 77, TEXT),
        COLUMNS("terminalState", 78, 79, TEXT),
        TRACE)},
    {"addenda05", "05", .is_list = true, .fields = ADDENDA(
        FIELD("paymentRelatedInformation", AD_TEXT, REMITTED),
        SEQUENCE, OF_ENTRY)},
    {"addenda10", "10", .fields = ADDENDA(
        COLUMNS("transactionTypeCode", 4, 6, EXACT),
        COLUMNS("foreignPaymentAmount", 7, 24, NUMBER),
        COLUMNS("foreignTraceNumber", 25, 46, EXACT),
        COLUMNS("name", 47, 81, TEXT),
        OF_ENTRY)},
    {"addenda11", "11", .fields = ADDENDA(
        COLUMNS("originatorName", 4, 38, TEXT),
        COLUMNS("originatorStreetAddress", 39, 73, TEXT),
        OF_ENTRY)},
    {"addenda12", "12", .fields = ADDENDA(
        COLUMNS("originatorCityStateProvince", 4, 38, TEXT),
        COLUMNS("originatorCountryPostalCode", 39, 73, TEXT),
        COLUMNS("originatorDateOfBirth", 74, 83, EXACT),
        OF_ENTRY)},
    {"addenda13", "13", .fields = ADDENDA(
        COLUMNS("ODFIName", 4, 38, TEXT),
        COLUMNS("ODFIIDNumberQualifier", 39, 40, EXACT),
        COLUMNS("ODFIIdentification", 41, 74, EXACT),
        COLUMNS("ODFIBranchCountryCode", 75, 77, EXACT),
        OF_ENTRY)},
    {"addenda14", "14", .fields = ADDENDA(
        COLUMNS("RDFIName", 4, 38, TEXT),
        COLUMNS("RDFIIDNumberQualifier", 39, 40, EXACT),
        COLUMNS("RDFIIdentification", 41, 74, EXACT),
        COLUMNS("RDFIBranchCountryCode", 75, 77, EXACT),
        OF_ENTRY)},
    {"addenda15", "15", .fields = ADDENDA(
        COLUMNS("receiverIDNumber", 4, 18, TEXT),
        COLUMNS("receiverStreetAddress", 19, 53, TEXT),
        OF_ENTRY)},
    {"addenda16", "16", .fields = ADDENDA(
        COLUMNS("receiverCityStateProvince", 4, 38, TEXT),
        COLUMNS("receiverCountryPostalCode", 39, 73, TEXT),
        COLUMNS("receiverDateOfBirth", 74, 83, EXACT),
        OF_ENTRY)},
    {"addenda17", "17", .is_list = true, .fields = ADDENDA(
        FIELD("paymentRelatedInformation", AD_TEXT, REMITTED),
        SEQUENCE, OF_ENTRY)},
    {"addenda18", "18", .is_list = true, .fields = ADDENDA(
        COLUMNS("foreignCorrespondentBankName", 4, 38, TEXT),
        COLUMNS("foreignCorrespondentBankIDNumberQualifier", 39, 40, EXACT),
        COLUMNS("foreignCorrespondentBankIDNumber", 41, 74, EXACT),
        COLUMNS("foreignCorrespondentBankBranchCountryCode", 75, 77, EXACT),
        SEQUENCE, OF_ENTRY)},
    {"addenda98Refused", "98", .category = "NOC", .reasons = "C61 C62 C63 C64 C65 C66 C67 C68 C69", .fields = ADDENDA(
        FIELD("refusedChangeCode", AN_CHANGE, EXACT),
        FIELD("originalTrace", AN_ORIGINAL_TRACE, DIGITS),
        FIELD("originalDFI", AN_ORIGINAL_RDFI, DFI),
        FIELD("correctedData", AN_CORRECTED, EXACT),
        COLUMNS("changeCode", 65, 67, EXACT),
        COLUMNS("traceSequenceNumber", 68, 74, DIGITS),
        TRACE)},
    {"addenda98", "98", .category = "NOC", .fields = ADDENDA(
        FIELD("changeCode", AN_CHANGE, EXACT),
        FIELD("originalTrace", AN_ORIGINAL_TRACE, DIGITS),
        FIELD("originalDFI", AN_ORIGINAL_RDFI, DFI),
        COLUMNS("correctedData", 36, 70, EXACT), /* An IAT correction has six more characters. */
        TRACE)},
    {"addenda99Dishonored", "99", .category = "DishonoredReturn", .reasons = "R61 R62 R67 R68 R69 R70", .fields = ADDENDA(
        FIELD("dishonoredReturnReasonCode", AG_REASON, EXACT),
        FIELD("originalEntryTraceNumber", AG_ORIGINAL_TRACE, DIGITS),
        FIELD("originalReceivingDFIIdentification", AG_ORIGINAL_RDFI, DFI),
        FIELD("returnTraceNumber", AG_RETURN_TRACE, DIGITS),
        FIELD("returnSettlementDate", AG_RETURN_SETTLEMENT, EXACT),
        FIELD("returnReasonCode", AG_RETURN_REASON, EXACT),
        FIELD("addendaInformation", AG_INFORMATION, TEXT),
        TRACE)},
    {"addenda99Contested", "99", .category = "DishonoredReturnContested", .reasons = "R71 R72 R73 R74 R75 R76 R77",
     .fields = ADDENDA(
        FIELD("contestedReturnCode", AG_REASON, EXACT),
        FIELD("originalEntryTraceNumber", AG_ORIGINAL_TRACE, DIGITS),
        FIELD("dateOriginalEntryReturned", AG_RETURNED, DATE),
        FIELD("originalReceivingDFIIdentification", AG_ORIGINAL_RDFI, DFI),
        FIELD("originalSettlementDate", AG_ORIGINAL_SETTLEMENT, EXACT),
        FIELD("returnTraceNumber", AG_RETURN_TRACE, DIGITS),
        FIELD("returnSettlementDate", AG_RETURN_SETTLEMENT, EXACT),
        FIELD("returnReasonCode", AG_RETURN_REASON, EXACT),
        COLUMNS("dishonoredReturnTraceNumber", 59, 73, DIGITS),
        COLUMNS("dishonoredReturnSettlementDate", 74, 76, EXACT),
        COLUMNS("dishonoredReturnReasonCode", 77, 78, EXACT),
        TRACE)},
    {"addenda99", "99", .category = "Return", .fields = ADDENDA(
        FIELD("returnCode", AR_REASON, EXACT),
        FIELD("originalTrace", AR_ORIGINAL_TRACE, DIGITS),
        FIELD("dateOfDeath", AR_DEATH, DATE),
        FIELD("originalDFI", AR_ORIGINAL_RDFI, DFI),
        FIELD("addendaInformation", AR_INFORMATION, TEXT),
        TRACE)},
    {.key = NULL}};
/* clang-format on */

const struct moov_batch moov_domestic = {"batches", "batchHeader", "entryDetails", batch_header, entry};
const struct moov_batch moov_iat = {"IATBatches", "IATBatchHeader", "IATEntryDetails", iat_header, iat_entry};

const struct moov_batch *moov_batch_of(const uint8_t *header)
{
    static const struct moov_batch name_first = {"batches", "batchHeader", "entryDetails", batch_header,
                                                 name_first_entry};
    struct span sec = span_of(header + BH_SEC_AT, BH_SEC_SIZE);
    bool is_iat_change = span_is(sec, "COR") && memcmp(header + BH_COMPANY_NAME_AT, "IATCOR ", 7) == 0;
    if (span_is(sec, "IAT") || is_iat_change) {
        return &moov_iat;
    }
    return span_is(sec, "CIE") || span_is(sec, "MTE") ? &name_first : &moov_domestic;
}

static bool has_reason(const char *reasons, const uint8_t *reason)
{
    for (size_t at = 0; at < strlen(reasons); at += AR_REASON_SIZE + 1) {
        if (memcmp(reasons + at, reason, AR_REASON_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

const struct moov_addenda *moov_addenda_of(const uint8_t *record)
{
    for (const struct moov_addenda *a = moov_addenda; a->key != NULL; a++) {
        if (memcmp(record + AD_CODE_AT, a->code, AD_CODE_SIZE) == 0 &&
            (a->reasons == NULL || has_reason(a->reasons, record + AR_REASON_AT))) {
            return a;
        }
    }
    return NULL;
}
