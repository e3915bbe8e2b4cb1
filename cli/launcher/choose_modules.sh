# Part of the launcher lux9.

# Sets $entry to bundled modules, if there are fresh ones. A release has them in dist/. Otherwise a node builds them, in the
# folder LUX9_BUNDLE_INTO: see cli/machine/bundler/local_modules.ts. With LUX9_BUNDLE=0, a checkout neither builds nor runs them.
choose_modules() {
    ! is_short_command || return 0
    if [ -f "$root/dist/sources.sha256" ]; then
        if is_fresh "$root/dist"; then entry=$root/dist/cli/main.ts; fi
        return 0
    fi
    [ "${LUX9_BUNDLE-}" != 0 ] || return 0
    builds=$DENO_DIR/modules
    # A build has the program's path in it, so it is useless after the checkout was moved or copied.
    if { IFS= read -r build && IFS= read -r built_root; } 2>/dev/null <"$builds/current" &&
        [ "$built_root" = "$root" ] && is_fresh "$builds/$build"; then
        entry=$builds/$build/cli/main.ts
        return 0
    fi
    # Root must leave no files that the checkout's owner cannot replace.
    # shellcheck disable=SC3067
    if [ -O "$DENO_DIR" ] && [ -w "$DENO_DIR" ]; then export LUX9_BUNDLE_INTO="$builds"; fi
}

# These load so few modules that checking the bundled ones would take longer than it saves.
is_short_command() {
    case ${verbs%% *} in
    cat | put | get | ls | stat | tail | rm | mkdir | status | cpu | search) ;;
    *) return 1 ;;
    esac
}

# Whether the modules in this folder were built from the source as it is now, so that they hide no edit. Hashing the source
# takes longer than bundling saves, so the verdict is kept until an inode, size or ctime differs.
is_fresh() {
    hashes=$1/sources.sha256
    [ -f "$hashes" ] || return 1
    # shellcheck disable=SC2046 # The paths follow the hashes, and have no spaces.
    inodes=$(cd -- "$root" && LC_ALL=C stat -L -c '%i %s %.9Z' -- "$hashes" $(cut -b 67- "$hashes") 2>/dev/null | cksum) || return 1
    verdict_file=$DENO_DIR/lux9-modules
    if ! { read -r verdict judged_inodes <"$verdict_file"; } 2>/dev/null || [ "$judged_inodes" != "$inodes" ]; then
        verdict=stale
        if (cd -- "$root" && sha256sum -c "$hashes") >/dev/null 2>&1; then verdict=fresh; fi
        echo "$verdict $inodes" 2>/dev/null >"$verdict_file" || :
    fi
    [ "$verdict" = fresh ]
}
