#compdef discoctl
# Completion of discoctl for zsh.  The program computes the candidates from
# COMP_LINE.  If there are none, zsh completes file names.

local line="${words[1,CURRENT-1]} $PREFIX"
local -a candidates

candidates=(${(f)"$(COMP_LINE=$line $words[1] 2>/dev/null)"})
if (( $#candidates )); then
	compset -P 1 '-*='
	compadd -a candidates
else
	compset -P '(-*=|@)'
	_files
fi
