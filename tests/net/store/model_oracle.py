"""
The oracle of the model test: what a token may change, and what it may see.

It is written from disco-acl(7).  It looks at rows, never at the
request that changed or returned them.  A state maps each table's name to its rows.
"""
import json
import re

LEVELS = ["read", "list", "write", "deny"]      # the later one wins a tie
CASELESS = {"node", "service", "intention", "session", "query"}
ACL_TABLES = {"token", "legacy", "policy", "role", "method", "rule"}
# What it takes to read each kind of configuration entry.
READ_RESOURCE = {"service-defaults": "service", "service-intentions": "intention",
                 "terminating-gateway": "service", "exported-services": "operator",
                 "proxy-defaults": None}
# What a node's report of a failure can change in a check.  The servers fill in the last four.
FAILURE_FIELDS = {"Status", "Output", "Node", "ServiceName", "ServiceTags", "ModifyIndex"}
# Every row that the test writes contains a marker of its own.
MARKER = re.compile(r"mark\d+x")


class Token:
    """A secret and its rules, each (resource, is a prefix, name, level)."""

    def __init__(self, secret, rules, allow_by_default, accessor="", linked=()):
        self.secret, self.rules, self.accessor = secret, rules, accessor
        self.allow_by_default = allow_by_default
        self.own = {accessor, *linked}          # IDs of the ACL rows that it may read

    def _rules_of(self, resource, fold):
        """Without a level for intentions, a service rule allows reading them, or denies it."""
        if resource != "intention":
            return self.rules
        levels = {}
        for kind, prefix, text, level in sorted(self.rules, key=lambda r: LEVELS.index(r[3])):
            levels[kind, prefix, fold(text)] = level
        return [(resource, prefix, text, levels.get((resource, prefix, text),
                                                    "deny" if level == "deny" else "read"))
                for (kind, prefix, text), level in levels.items() if kind == "service"]

    def _may_wildcard(self, access):
        """Reading it takes the permission for some service, and writing it for all."""
        names = [text for _, _, text, _ in self._rules_of("intention", str)]
        names += [text + "-other" for text in names + [""]]
        return (any if access == "read" else all)(
            self._decide(access, "intention", name, str) for name in names)

    def _decide(self, access, resource, name, fold):
        name = fold(name)
        found = [(not prefix, len(text), LEVELS.index(level))
                 for kind, prefix, text, level in self._rules_of(resource, fold)
                 if kind == resource and
                 (name.startswith(fold(text)) if prefix else name == fold(text))]
        if not found:
            return self.allow_by_default and resource != "acl"
        return LEVELS.index(access) <= max(found)[2] < LEVELS.index("deny")

    def may(self, access, resource, name=""):
        if resource == "intention" and name == "*":
            return self._may_wildcard(access)
        return (self._decide(access, resource, name, str) and
                (resource not in CASELESS or self._decide(access, resource, name, str.lower)))

    def writes_nothing(self):
        return not self.allow_by_default and all(r[3] != "write" for r in self.rules)


def service_of(state, check):
    """Returns the name of the instance that a check belongs to, or ""."""
    row = state["service"].get((check["Node"].lower(), check["ServiceID"].lower()))
    return row["Service"] if row else ""


def has_name(query):
    return bool(query["Name"] or query["Template"]["Type"])


class Change:
    """Decides whether one token could have turned the state before into after."""

    def __init__(self, token, host, before, after):
        self.token, self.host, self.before, self.after = token, host, before, after

    def writes(self, resource, name=""):
        return self.token.may("write", resource, name)

    def owns(self, node):
        rows = [s["node"][node.lower()] for s in (self.before, self.after)
                if node.lower() in s["node"]]
        return any(self.writes("node", row["Node"]) for row in rows)

    def ended(self, session):
        return session in self.before["session"] and session not in self.after["session"]

    def lost_support(self, session):
        """A session ends with its node, or when one of its checks fails."""
        keys = [(session["Node"].lower(), c.lower()) for c in session["NodeChecks"] or []]
        return self.owns(session["Node"]) or any(
            self.may_remove("check", k, self.before["check"][k]) for k in keys)

    def ended_with_support(self, row):
        """Destroying a session gives no permission for its keys and queries."""
        session = row.get("Session")
        return self.ended(session) and self.lost_support(self.before["session"][session])

    def lost_parent(self, table, row):
        """A sidecar and its checks are deregistered with their service."""
        own = row.get("ID" if table.endswith("service") else "ServiceID", "")
        parent = own.removesuffix("-sidecar-proxy")
        return parent != own and parent not in self.after["local service"] and \
            parent in self.before["local service"] and \
            self.writes("service", self.before["local service"][parent]["Service"])

    def follows_leases(self, node):
        """The node of a service's leases comes with the first one and goes with the last."""
        states = [s for s in (self.before, self.after) if node in s["node"]]
        if len(states) != 1 or states[0]["node"][node]["Address"]:
            return False
        names = [row["Service"] for key, row in states[0]["service"].items() if key[0] == node]
        return (len(names) == 1 and node == "_lease." + names[0].lower() and
                self.writes("service", names[0]))

    def may_remove(self, table, key, row):
        if table.endswith(("service", "check")) and self.lost_parent(table, row):
            return True
        if table == "service":
            return self.writes("service", row["Service"]) or self.owns(key[0])
        if table == "check":
            name = service_of(self.before, row)
            return self.owns(key[0]) or (name != "" and self.writes("service", name))
        if table == "session":
            return self.writes("session", row["Node"]) or self.lost_support(row)
        if table in ("key", "query") and self.ended_with_support(row):
            return True
        if table == "coordinate":
            return self.owns(key[0])
        if table == "token" and row.get("AuthMethod") and key == self.token.accessor:
            return True
        return self.may_store(table, key, row, self.before)

    def may_store(self, table, key, row, state):
        if table == "node":
            return self.writes("node", row["Node"]) or self.follows_leases(key)
        if table in ("service", "local service"):
            proxy = row.get("Kind") == "connect-proxy"
            return self.writes("service", row["Service"]) and (
                not proxy or self.writes("service", row["Proxy"]["DestinationServiceName"]))
        if table == "check":
            name = service_of(state, row)
            return self.writes("service", name) if name else self.owns(key[0])
        if table == "local check":
            name = row["ServiceName"]
            return self.writes("service", name) if name else self.writes("node", self.host)
        if table == "key":
            return self.writes("key", key)
        if table == "session":
            return self.writes("session", row["Node"])
        if table == "intention":
            return self.writes("intention", row["DestinationName"])
        if table == "entry" and key[0] in ("service-defaults", "service-intentions"):
            return self.writes(READ_RESOURCE[key[0]], row["Name"])
        if table == "query":
            if has_name(row):
                return self.writes("query", row["Name"])
            return self.writes("session", state["session"][row["Session"]]["Node"])
        return self.writes("acl" if table in ACL_TABLES else "operator")

    def may_change(self, table, key):
        old, new = self.before[table].get(key), self.after[table].get(key)
        if table == "versions":
            # A write that may change the key also changes its history.
            changed = self.before["key"].get(key) != self.after["key"].get(key)
            return self.writes("key", key) or changed and self.may_change("key", key)
        if table == "local service" and old is not None:
            # Removing a proxy takes no permission for its destination.
            old = {**old, "Kind": ""}
        if old is not None and not self.may_remove(table, key, old):
            return False
        if new is None:
            return True
        if table == "key" and old and self.ended_with_support(old) and \
                old["Value"] == new["Value"] and not new.get("Session"):
            return True
        if table == "check" and old and new["Status"] == "critical" and self.owns(key[0]) and \
                all(old.get(k) == new.get(k) for k in {**old, **new} if k not in FAILURE_FIELDS):
            return True
        if table.startswith("local") and old is None:
            # In the catalog, the row replaces those with its ID in another case.
            twins = [(k, {**r, "Kind": ""}) for k, r in self.before[table].items()
                     if k.lower() == key.lower()]
            if not all(self.may_remove(table, k, r) for k, r in twins):
                return False
        return self.may_store(table, key, new, self.after)

    def rows(self):
        """Yields the table and key of every row that differs."""
        for table, old in self.before.items():
            new = self.after[table]
            if old is not new:
                yield from ((table, k) for k in {**old, **new} if old.get(k) != new.get(k))


def may_read(token, host, state, table, key):
    row = state[table][key]

    def reads(resource, name=""):
        return token.may("read", resource, name)

    if table in ("node", "coordinate"):
        return reads("node", state["node"][key if table == "node" else key[0]]["Node"])
    if table == "service":
        return reads("node", state["node"][key[0]]["Node"]) and reads("service", row["Service"])
    if table == "check":
        # A check keeps the names that its node and instance had when it was written.
        return (any(reads("node", n) for n in (row["Node"], state["node"][key[0]]["Node"])) and
                any(n == "" or reads("service", n)
                    for n in (row["ServiceName"], service_of(state, row))))
    if table == "local service":
        return reads("service", row["Service"])
    if table == "local check":
        return reads("service", row["ServiceName"]) if row["ServiceName"] else reads("node", host)
    if table in ("key", "versions"):
        return reads("key", key)
    if table == "session":
        return reads("session", row["Node"])
    if table == "query":
        return has_name(row) and reads("query", row["Name"])
    if table == "intention":
        return any(reads("intention", row[end]) for end in ("SourceName", "DestinationName"))
    if table == "entry":
        resource = READ_RESOURCE[key[0]]
        return resource is None or reads(resource, row["Name"] * (resource != "operator"))
    if table in ACL_TABLES:
        return reads("acl") or key in token.own
    return reads("operator")


def required(row, local):
    """Yields the (resource, name) pairs that it takes to see an object in a response."""
    def text(field):
        return row[field] if isinstance(row.get(field), str) else ""

    if "Key" in row and "Flags" in row:
        yield "key", row["Key"]
    elif "Behavior" in row:
        yield "session", row["Node"]
    elif isinstance(row.get("Template"), dict):
        if has_name(row):
            yield "query", row["Name"]
    elif "By" in row and row.get("Kind") == "intention":
        yield "intention", row["Service"]
    elif "LTime" in row:
        yield "event", row["Name"]
    elif "Addr" in row and "Name" in row:
        yield "node", row["Name"]
    elif "ChecksPassing" in row:
        yield "service", row["Name"]
        yield from (("node", n) for n in row["Nodes"] or [])
    elif "Failovers" not in row:
        service = text("ServiceName") or text("Service")
        if service:
            yield "service", service
        if text("Node") and not (local and service):
            yield "node", row["Node"]


def hidden_objects(token, value, local):
    """Yields a description of each object in a response that the token may not read."""
    if isinstance(value, list):
        for item in value:
            yield from hidden_objects(token, item, local)
    # Tokens, roles and rules contain names, but not the rows of those names.
    if not isinstance(value, dict) or {"AccessorID", "ServiceIdentities", "ETag"} & set(value):
        return
    for resource, name in required(value, local):
        if not token.may("read", resource, name):
            yield f"{resource} {name}"
    instance = isinstance(value.get("Service"), dict)
    for field, item in value.items():
        # The checks of an instance are part of it, and a query only names a service.
        if "Template" not in value and not (instance and field == "Checks"):
            yield from hidden_objects(token, item, local)


def applying_intentions(token, state, by, name):
    """Returns the intentions that apply to a service.  A token that may match it gets them all."""
    def applies(row):
        if by == "destination":
            return row["DestinationName"].lower() in ("*", name)
        # A deny covers its source in any letter case.
        return row["SourceName"] in ("*", name) or (
            row["SourceName"].lower() == name and row.get("Action") != "allow")

    return {("intention", key) for key, row in state["intention"].items()
            if token.may("read", "intention", name) and applies(row)}


def hidden_markers(token, host, state, request, body, allowed=()):
    """
    Yields the rows whose markers are in a response of any form, and should not be.
    This response may also show the rows in allowed, each a (table, key).
    """
    text = json.dumps(body)
    found = set(MARKER.findall(text)) - set(MARKER.findall(request))
    holders = {}
    for table, rows in state.items() if found else ():
        for key, row in rows.items():
            for marker in found.intersection(MARKER.findall(json.dumps(row))):
                holders.setdefault(marker, []).append((table, key))
    for rows in holders.values():
        # The ID of a query without a name is the permission to read it.
        if not any(may_read(token, host, state, table, key) or (table, key) in allowed or
                   table == "query" and not has_name(state[table][key]) and key in request
                   for table, key in rows):
            yield " and ".join(f"{table} {key}: {state[table][key]!r:.400}" for table, key in rows)
