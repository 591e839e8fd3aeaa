/* libcurl as a whole, for everybody here who uses it. */
#ifndef SUPERVISOR_BANKS_COMMON_CURL_LIBRARY_H
#define SUPERVISOR_BANKS_COMMON_CURL_LIBRARY_H

/* Before its first use; from any thread, any number of times. From then on it has our memory, which is wiped before
 * others get it: passwords are among it. */
void curl_library_prepare(void);

#endif
