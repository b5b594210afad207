/*
 * auto_reload_config: files are looked at every second, and once one has changed
 * and then stayed the same for another second, as after somebody has written it,
 * the configuration is read anew.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "discod/auto_reload.h"

#define LOOK_MS	1000

struct auto_reload {
	const struct config	*cfg;
	struct ev_timer		*timer;
	uint64_t		 loaded;	/* config_stamp() when read */
	uint64_t		 seen;		/* and at the last poll */
	auto_reload_fn		*changed;
	void			*arg;
};

static void
on_look(void *arg)
{
	struct auto_reload	*a = arg;
	uint64_t		 now = config_stamp(a->cfg);

	/* Record the stamp from before the reload, so later changes count. */
	if (now != a->loaded && now == a->seen && a->changed(a->arg))
		a->loaded = now;
	a->seen = now;
	if (a->cfg->auto_reload)
		ev_timer_set(a->timer, LOOK_MS);
}

struct auto_reload *
auto_reload_new(struct ev *ev, const struct config *cfg,
    auto_reload_fn *changed, void *arg)
{
	struct auto_reload	*a = xcalloc(1, sizeof(*a));

	a->cfg = cfg;
	a->timer = ev_timer_new(ev, on_look, a);
	a->changed = changed;
	a->arg = arg;
	auto_reload_update(a);
	return a;
}

void
auto_reload_update(struct auto_reload *a)
{
	if (!a->cfg->auto_reload) {
		ev_timer_stop(a->timer);
		return;
	}
	a->loaded = a->seen = config_stamp(a->cfg);
	ev_timer_set(a->timer, LOOK_MS);
}

void
auto_reload_free(struct auto_reload *a)
{
	ev_timer_free(a->timer);
	free(a);
}
