/**
 * Shell completion scripts for `kubectl-porpoise`. They get their candidates from a hidden plugin command.
 */

export const COMPLETION_SHELLS = ["bash", "zsh", "fish"] as const;
export type CompletionShell = (typeof COMPLETION_SHELLS)[number];

/** kubectl's own completion script runs an executable of this name to complete `kubectl porpoise …`. */
export const KUBECTL_COMPLETION_EXECUTABLE = "kubectl_complete-porpoise";

export const COMPLETE_COMMAND_NAME = "__complete";

export const COMPLETION_SCRIPTS: Readonly<Record<CompletionShell, string>> = {
  bash: `# source <(kubectl porpoise completion bash)
_kubectl_porpoise() {
  local word words=()
  # bash splits --output=json into three words
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD}"; do [[ $word == = ]] || words+=("$word"); done
  COMPREPLY=()
  while IFS=$'\\t' read -r word _; do
    [[ $word == :* ]] || COMPREPLY+=("$word")
  done < <(kubectl-porpoise ${COMPLETE_COMMAND_NAME} -- "\${words[@]}" 2>/dev/null)
}
complete -o default -F _kubectl_porpoise kubectl-porpoise
`,
  zsh: `#compdef kubectl-porpoise
# source <(kubectl porpoise completion zsh)
_kubectl_porpoise() {
  local line
  local -a found
  for line in "\${(@f)$(kubectl-porpoise ${COMPLETE_COMMAND_NAME} -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}"; do
    [[ -z $line || $line == :* ]] || found+=("\${\${line%%$'\\t'*}//:/\\\\:}:\${line#*$'\\t'}")
  done
  _describe 'kubectl porpoise' found || _files
}
compdef _kubectl_porpoise kubectl-porpoise
`,
  fish: `# kubectl porpoise completion fish | source
complete -c kubectl-porpoise -f -a '(kubectl-porpoise ${COMPLETE_COMMAND_NAME} -- (commandline -opc)[2..] (commandline -ct) 2>/dev/null | string match -v ":*")'
`,
};
