# The caller that runs curl; see tests/callers.sh.  One curl would cache the addresses.
while read -r count; do
	for ((; count > 0; count--)); do
		curl -fs -w ' ' "$1" || printf 'failed '
	done
	echo
done
