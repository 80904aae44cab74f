#pragma once
// The functions of libcurl, loaded at first use.

#include <curl/curl.h>

#include <moldau/security/shared_library.h>

namespace moldau::security {

struct CurlLibrary {
    SharedLibrary library{"libcurl.so.4", "libcurl4"};
    MOLDAU_IMPORT(create, curl_easy_init);
    MOLDAU_IMPORT(destroy, curl_easy_cleanup);
    MOLDAU_IMPORT(reset, curl_easy_reset);
    MOLDAU_IMPORT(set, curl_easy_setopt);
    MOLDAU_IMPORT(get, curl_easy_getinfo);
    MOLDAU_IMPORT(perform, curl_easy_perform);
    MOLDAU_IMPORT(describe, curl_easy_strerror);
    MOLDAU_IMPORT(append, curl_slist_append);
    MOLDAU_IMPORT(free_list, curl_slist_free_all);
    MOLDAU_IMPORT(create_url, curl_url);
    MOLDAU_IMPORT(destroy_url, curl_url_cleanup);
    MOLDAU_IMPORT(set_url, curl_url_set);
    MOLDAU_IMPORT(get_url, curl_url_get);
    MOLDAU_IMPORT(free_text, curl_free);
};

inline const CurlLibrary& curl() {
    static const CurlLibrary functions;
    return functions;
}

}  // namespace moldau::security
