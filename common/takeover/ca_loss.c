/*
 * The reasons why a server could not use Consul's CA.  See ca_loss.h.
 */
#include "common/takeover/ca_loss.h"

#include "common/base/util.h"
#include "common/model/vault_host.h"
#include "common/takeover/loss.h"

static bool
note_vault(struct consul_summary *sum, const struct conf_ca *host,
    const struct vault_options *o)
{
	const char	*unread = vault_host_unread(host, o);

	if (!vault_host_has_address(host, o))
		loss_add(sum, LOSS_CA, "Vault without an address: It signs "
		    "nothing. Set VAULT_ADDR, and restart this server.");
	if (vault_host_skips_verify(host, o))
		loss_add(sum, LOSS_VAULT_VERIFY,
		    "VAULT_SKIP_VERIFY: disco still verifies "
		    "Vault's certificate. Replace that variable with "
		    "VAULT_CACERT, or set TLSSkipVerify in the CA's "
		    "configuration.");
	if (unread == NULL)
		return false;
	loss_add(sum, LOSS_CA, "Files for Vault that only the API "
	    "names: Vault signs nothing without %.200s. Make sure that "
	    "connect.ca_config names this file and that it is readable, and "
	    "restart this server.", unread);
	return true;
}

bool
ca_loss_note(struct consul_summary *sum, const struct conf_ca *host)
{
	struct vault_options	 o;
	bool			 unread;

	if (!host->enabled)
		return false;
	if (!str_empty(sum->ca_fault))
		loss_add(sum, LOSS_CA, "The CA of the mesh: It "
		    "signs nothing (%.300s).", sum->ca_fault);
	if (sum->vault.n == 0)
		return false;
	vault_options_read(&sum->vault, &o);
	unread = note_vault(sum, host, &o);
	vault_options_clear(&o);
	return unread;
}
