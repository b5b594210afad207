# Programs that Debian does not have.  Sourced after tests/lib.sh, by bash.

# peer NAME: it is in PATH or where `mk/deps peers` puts it; else its test is left out.
peer() {
	PATH=$PATH:$PEERS/conda/bin
	command -v "$1" >/dev/null || skip_all "no $1 (mk/deps peers)"
}
