/** The scripts pass the line to `lux9 completions SHELL --line`, so they stay right when commands change. */
export const SHELLS = ["bash", "zsh", "fish"] as const;
export type Shell = typeof SHELLS[number];

/** The whole answer where the shell is to complete files of this machine. No candidate begins with a tab. */
export const FILES = "\tfiles";

export const SCRIPTS: Readonly<Record<Shell, string>> = {
  bash: `# bash completion of lux9
_lux9() {
  mapfile -t COMPREPLY < <("\${1/#\\~/$HOME}" completions bash --line="\${COMP_LINE:0:COMP_POINT}" --word="$2" 2>/dev/null)
  case \${COMPREPLY[0]-} in
    $'\\tfiles') COMPREPLY=(); compopt -o default ;;
    */) compopt -o nospace ;;
  esac
}
complete -F _lux9 lux9`,

  zsh: `#compdef lux9
_lux9() {
  local -a found folders others
  local line="\${words[1,CURRENT-1]} $QIPREFIX$PREFIX" before=$compstate[nmatches]
  found=(\${(f)"$(\${\${(Q)words[1]}/#\\~/$HOME} completions zsh --line="$line" 2>/dev/null)"})
  if [[ $found[1] == $'\\tfiles' ]]; then
    compset -P '--[^=]#='
    _files
  elif [[ $found[1] == *$'\\t'* ]]; then
    found=("\${(@)found/$'\\t'/:}")
    _describe lux9 found
  else
    folders=(\${(M)found:#*/}) others=(\${found:#*/})
    compadd -S '' -a folders
    compadd -a others
  fi
  ((compstate[nmatches] > before))
}
if [[ $funcstack[1] == _lux9 ]]; then _lux9 "$@"; else compdef _lux9 lux9; fi`,

  fish: `# fish completion of lux9
function __lux9_complete
    set -l program (string replace -r '^~' $HOME -- (commandline -opc)[1])
    set -l found ($program completions fish --line=(commandline -pc | string collect) 2>/dev/null)
    if test "$found[1]" = \\tfiles
        # Fish completes files for a command that it does not know.
        complete -C "__lux9_files "(commandline -ct)
    else
        string join \\n -- $found
    end
end
complete -c lux9 -f -a '(__lux9_complete)'`,
};
