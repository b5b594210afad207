/*
 * The translation of links to Consul's web UI into addresses of our views.
 */
#ifndef APID_PAGE_LINK_H
#define APID_PAGE_LINK_H

/*
 * Returns the part after "#" for a decoded path such as "dc1/kv/a/edit".  It
 * names the datacenter unless that is local_dc.  The caller frees it.
 */
char *page_link_view(const char *path, const char *local_dc);

#endif
