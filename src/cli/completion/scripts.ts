/**
 * The scripts printed by `tessera completion`. Each calls this program (print-completions.ts) for candidates.
 * They contain no commands or flags, so a saved copy never goes stale.
 *
 * The shell evaluates neither the typed text nor the program's output.
 */

/** The command that the scripts call. `--help` does not show it. */
export const COMPLETE_COMMAND = '__complete';

const BASH = `# Completion of tessera for Bash 4 and newer: source <(tessera completion bash)
_tessera() {
  local paths='' reply
  COMPREPLY=()
  {
    IFS= read -r paths
    while IFS= read -r reply; do COMPREPLY+=("$reply"); done
  } < <(tessera ${COMPLETE_COMMAND} bash "\${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null)
  # Readline completes paths itself, when there are no replies.
  case $paths in
    files) compopt -o default ;;
    folders) compopt -o dirnames ;;
  esac
}
complete -F _tessera tessera
`;

const ZSH = `#compdef tessera
# Completion of tessera for Zsh, behind compinit: source <(tessera completion zsh)
_tessera() {
  local -a answer
  answer=("\${(@f)$(tessera ${COMPLETE_COMMAND} zsh "\${(@Q)words[1,CURRENT-1]}" "\${(Q)PREFIX}" 2>/dev/null)}")
  local paths=$answer[1]
  shift answer
  [[ $PREFIX == --*=* ]] && compset -P 1 '*='
  (( $#answer )) && _describe -V tessera answer
  case $paths in
    files) _files ;;
    folders) _files -/ ;;
  esac
}
# As a file of $fpath this is the body of the function, which completes at once.
if [[ $funcstack[1] == _tessera ]]; then _tessera "$@"; else compdef _tessera tessera; fi
`;

const FISH = `# Completion of tessera for fish: tessera completion fish | source
function __tessera_complete
    set -l word (commandline -ct)
    set -l answer (tessera ${COMPLETE_COMMAND} fish (commandline -opc) "$word" 2>/dev/null)
    string join \\n -- $answer[2..-1]
    # A command without completions of its own has paths as arguments.
    switch "$answer[1]"
        case files
            complete -C "'' $word"
        case folders
            complete -C "'' $word" | string match '*/'
    end
end
complete -c tessera -f -k -a '(__tessera_complete)'
`;

export const SCRIPTS = { bash: BASH, zsh: ZSH, fish: FISH } as const;
export type Shell = keyof typeof SCRIPTS;
