# Part of the launcher lux9.

# The command of lock and once gets the environment, limits and signals of their caller, which this shell and Deno change.
# cli/base/held_command/caller.ts reads them.
save_caller() {
    saved=
    # The kernel still has the environment as it came. It takes no variable above 128 KiB, hence the parts.
    { saved=$({ echo "SigBlk: $blocked" && cat /proc/self/status /proc/self/limits && printf '\0' && cat; } | base64 -w 100000); } \
        </proc/self/environ
    count=1
    for part in $saved; do
        export "LUX9_CALLER_$count=$part"
        count=$((count + 1))
    done
    unset "LUX9_CALLER_$count" saved part
}
