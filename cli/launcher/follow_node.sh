# Part of the launcher lux9.

# Hands the command to the version in $current, which an update has brought into its home, if that one is newer.
follow_node() {
    [ "${LUX9_FOLLOW-}" != 0 ] || return 0
    case $verbs in
    # These must work when that version does not, move the home, or are about this installation.
    'up '* | 'down '* | 'update rollback ' | 'home '* | 'uninstall '* | 'task '* | 'test '* | 'wasmtime '*) return 0 ;;
    esac
    [ ! -f "$root/release.json" ] || return 0
    # Root must not run the code of a user whose node it asks.
    # shellcheck disable=SC3067
    [ -O "$node_home" ] && [ -O "$node_home/versions" ] && [ -O "$current/lux9" ] || return 0
    # A program that was installed by hand wins unless it is older. With a tilde, a pre-release sorts before its release.
    if sed -n '/^export const VERSION = /{s/[^"]*"//;s/".*//;s/-/~/;p;}' -- "$current/cli/version.ts" "$root/cli/version.ts" |
        sort -cV 2>/dev/null; then return 0; fi
    # exec keeps the process id, by which the next launcher knows that this is for it.
    export LUX9_FOLLOWED="$$:$root/lux9"
    exec /bin/sh -- "$current/lux9" "$@"
}
