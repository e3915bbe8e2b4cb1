# The installer, which the launcher lux9 loads only if something is missing. It calls make_ready or want_wasmtime.
#
# The first start brings what is missing into .lux9/ beside the launcher: Deno, the npm packages that deno.lock names, and
# wasmtime. Later starts need no network. The npm package has .lux9/ as well, so that what is installed from it needs none at
# all. Who uses an installed package that belongs to somebody else, as to root, has a folder of their own for what is missing
# and for Deno's caches: $XDG_CACHE_HOME/lux9, usually ~/.cache/lux9. Nothing else is written.
#
# One of npm, pip and Deno is enough: once any Deno is there, cli/downloads/main.ts can download the rest.

# The Python package index gets Deno's releases late or not at all. So pip's Deno only downloads the pinned one from the npm
# registry, which the packages need anyway. These lines need not follow DENO_VERSION.
DENO_WHEEL_VERSION=2.9.10
DENO_WHEEL_SHA256_aarch64=a72e11920836981a83b020911a006e95c6c61c68bbb5314f48a48c3312b9fba5
DENO_WHEEL_SHA256_x86_64=33a65bff89cc744cdd766078f37b5076e0b1f3b1b3b0c18d1ef1c0025c0638c2
DENO_WHEEL_PLATFORM=manylinux_2_27
# The oldest Deno on PATH that is known to run cli/downloads, and so may do the same.
DENO_FOR_DOWNLOADS=2.9.6

NETWORK_ADVICE="the first start needs the network. For a proxy set HTTPS_PROXY, for mirrors NPM_CONFIG_REGISTRY and \
PIP_INDEX_URL, for an authority of your own npm's cafile and pip's cert. \
Without a network, bring the archive that ./lux9 task bundle makes on another machine"
NEEDS_64_BITS="and Lux9 needs a 64-bit one (x86_64 or aarch64). If the processor allows it, install a 64-bit system, \
such as Raspberry Pi OS (64-bit) on a Pi 3 or later"

make_ready() {
    for tool in uname sha256sum stat mktemp sed grep tail; do
        command -v "$tool" >/dev/null || die "needs the program $tool, which is not on PATH ($PATH): install it, or correct PATH"
    done
    find_architecture
    [ -r "$root/deno.lock" ] || die "$root/deno.lock is missing; install Lux9 again"
    if ! mkdir -p -- "$DENO_DIR" 2>/dev/null || ! [ -w "$DENO_DIR" ] || ! has_room 1; then
        if has_packages "$shared/deno-dir/npm" && find_deno; then
            DENO_DIR=$shared/deno-dir
            return 0
        fi
        [ ! -w "${dot%/*}" ] || need_room 250
        die "cannot write to $DENO_DIR, and the first start installs there;" \
            "start it once as the owner of $root, or set XDG_CACHE_HOME to a folder where you may write"
    fi
    make_tmp || die "cannot make a folder in $dot"

    find_deno || install_deno
    resolve_packages

    {
        digest "$root/deno.lock"
        printf '%s\n' "${LUX9_DENO-}" "$deno"
        identity "$deno"
    } >"$tmp/ready"
    mv -f -- "$tmp/ready" "$stamp"
    remove_tmp
}

find_deno() {
    older_deno=
    if [ -n "${LUX9_DENO-}" ]; then
        if ! ask_version "$LUX9_DENO"; then
            say "LUX9_DENO=$LUX9_DENO is not a Deno that runs on this machine"
            [ ! -f "$LUX9_DENO" ] || need_to_run "$LUX9_DENO" "Correct or unset LUX9_DENO"
            exit 1
        fi
        is_at_least "$DENO_VERSION" || die "LUX9_DENO=$LUX9_DENO is Deno $version; $DENO_VERSION or a later 2.x is required"
        return 0
    fi
    for deno in "$dot/deno-$DENO_VERSION/deno" "$shared/deno-$DENO_VERSION/deno"; do
        [ -x "$deno" ] || continue
        check_packed_deno "Take a bundle for this machine, or remove ${deno%/*/*} and start again with a network"
        return 0
    done
    # package.json names it, and npm puts it into the package or beside it.
    for deno in "$root/node_modules/$deno_package/deno" "${root%/*}/$deno_package/deno"; do
        if [ -x "$deno" ] && has_digest "$deno" "$deno_sha256"; then
            check_packed_deno "LUX9_DENO can name another Deno"
            return 0
        fi
    done
    find_deno_on_path
}

# Keeps $deno if it runs. Otherwise takes the Deno on PATH, as NixOS needs, or ends the start with the cause.
check_packed_deno() {
    packed=$deno
    "$packed" --version >/dev/null 2>&1 || find_deno_on_path || { need_to_run "$packed" "$1" && deno=$packed; }
}

find_deno_on_path() {
    found=$(command -v deno) || return 1
    if ask_version "$found"; then
        ! is_at_least "$DENO_VERSION" || return 0
        if is_at_least "$DENO_FOR_DOWNLOADS"; then older_deno=$deno; fi
        say "$found is Deno $version, so it is not used: Lux9 needs $DENO_VERSION or a later 2.x (deno upgrade $DENO_VERSION)"
    else
        say "$found is not used: it does not run, or is much older than Deno $DENO_VERSION"
    fi
    return 1
}

# Asks the program itself, as what is on PATH may be a script that finds the binary.
ask_version() {
    answer=$("$1" eval --no-config 'console.log(Deno.version.deno + " " + Deno.execPath())' 2>/dev/null) || return 1
    [ -n "$answer" ] || return 1
    version=${answer%% *}
    deno=${answer#* }
}

# Whether $version is this one, or a later one of the same major version.
is_at_least() {
    case $version in
    *[!0-9.]* | *.*.*.* | '') return 1 ;;
    *.*.*) ;;
    *) return 1 ;;
    esac
    minor=${version#*.}
    want_minor=${1#*.}
    [ "${version%%.*}" -eq "${1%%.*}" ] || return 1
    [ "${minor%.*}" -gt "${want_minor%.*}" ] ||
        { [ "${minor%.*}" -eq "${want_minor%.*}" ] && [ "${minor#*.}" -ge "${want_minor#*.}" ]; }
}

install_deno() {
    has_glibc || die "$why"
    need_room 250
    allows_programs || die "$why"
    tried=
    for way in npm older_deno pip; do
        "by_$way" || continue
        accept "$DENO_VERSION" "$deno_sha256" || continue
        deno=$dot/deno-$DENO_VERSION/deno
        mkdir -p -- "$dot/deno-$DENO_VERSION" && mv -f -- "$fetched" "$deno" || die "cannot write to $dot"
        return 0
    done
    [ -n "$tried" ] || die "needs Deno $DENO_VERSION, but neither npm nor pip is installed to fetch it." \
        "Install one of them (Debian: apt-get install npm, or python3-pip) or set LUX9_DENO to the path of a Deno"
    say "could not install Deno $DENO_VERSION with$tried; LUX9_DENO can name one that is here already"
    die "$(download_advice)"
}

by_npm() {
    command -v npm >/dev/null || return 1
    announce npm 44
    mkdir "$tmp/npm"
    # In a folder with a package.json of its own rather than by --prefix, which would hide npm's global settings.
    # The binary is in the platform's package; the `deno` package itself only picks one, by a script.
    if (
        trust_system_certificates
        cd -- "$tmp/npm" && echo '{"private":true}' >package.json &&
            npm install --no-global --no-dry-run --ignore-scripts --no-save --no-package-lock --no-audit --no-fund --loglevel=error \
                --no-update-notifier --cache "$tmp/npm-cache" --fetch-retries=1 --fetch-retry-mintimeout=1000 \
                "$deno_package@$DENO_VERSION"
    ) >"$tmp/log" 2>&1; then
        fetched=$tmp/npm/node_modules/$deno_package/deno
        [ ! -f "$fetched" ] || return 0
    fi
    say "npm failed to install Deno:"
    show_log
    return 1
}

by_older_deno() {
    [ -n "$older_deno" ] || return 1
    announce "the older Deno" 44
    fetch_deno_with "$older_deno"
}

by_pip() {
    has_pip || return 1
    announce pip 88
    fetched=$tmp/wheel/deno-$DENO_WHEEL_VERSION.data/scripts/deno
    if ! pip_unpack "deno==$DENO_WHEEL_VERSION" "${DENO_WHEEL_PLATFORM}_${system#* }" || [ ! -f "$fetched" ]; then
        say "pip failed to install Deno:"
        show_log
        return 1
    fi
    accept "$DENO_WHEEL_VERSION" "$wheel_sha256" && fetch_deno_with "$fetched" || return 1
    # The npm packages need the room.
    rm -rf -- "$tmp/wheel"
}

# Has another Deno download the pinned one from the npm registry.
fetch_deno_with() {
    deno=$1
    fetched=$tmp/deno/deno
    : >"$tmp/log"
    rm -rf -- "$tmp/deno"
    ! by_deno deno || return 0
    say "could not download Deno $DENO_VERSION from the npm registry:"
    show_log
    return 1
}

# Names the way in messages.
announce() {
    tool=$1
    tried="$tried${tried:+ or} $tool"
    say "installing Deno $DENO_VERSION with $tool into $dot ($2 MB, once)"
}

# Whether $fetched is the Deno of this version and digest. The digest comes first: what is not the pinned file is not run.
accept() {
    if ! has_digest "$fetched" "$2"; then
        say "what $tool installed as Deno $1 is not the file that this launcher expects, so it is not used"
        echo 'wrong checksum' >>"$tmp/failures"
        return 1
    fi
    chmod 755 "$fetched"
    need_to_run "$fetched" "LUX9_DENO can name another Deno"
}

# From the package, from $shared, or from the network.
resolve_packages() {
    if has_packages "$shared/deno-dir/npm"; then
        [ "$dot" != "$shared" ] || return 0
        [ -h "$DENO_DIR/npm" ] || rm -rf -- "$DENO_DIR/npm"
        mkdir "$tmp/link" && ln -s -- "$shared/deno-dir/npm" "$tmp/link/npm" && mv -f -- "$tmp/link/npm" "$DENO_DIR/" && return 0
    fi
    [ ! -h "$DENO_DIR/npm" ] || rm -f -- "$DENO_DIR/npm"
    need_room 140
    say "installing npm packages into $dot (35 MB, once)"
    : >"$tmp/log"
    if ! by_deno packages; then
        say "could not resolve the packages that deno.lock names:"
        show_log
        need_room 140
        die "$(download_advice)"
    fi
    { digest "$root/deno.lock" && cat -- "$tmp/registry"; } >"$tmp/packages"
    mv -f -- "$tmp/packages" "$DENO_DIR/npm/lux9-packages"
}

# Without wasmtime everything works but translators, so a failure ends the start only if the command is `wasmtime`.
want_wasmtime() {
    if install_wasmtime; then
        rm -f -- "$missed"
        remove_tmp
        return 0
    fi
    if [ "$1" = wasmtime ]; then
        say "could not install wasmtime $WASMTIME_VERSION: $why"
        if [ -n "$tmp" ] && [ -s "$tmp/log" ]; then show_log; fi
        exit 1
    fi
    say "wasmtime $WASMTIME_VERSION is not installed, so translators are off: $why. To try again, run lux9 wasmtime"
    # Not `:`, whose failed redirection would end the shell.
    true 2>/dev/null >"$missed" || :
    [ -z "$tmp" ] || remove_tmp
}

install_wasmtime() {
    tmp=
    find_architecture
    has_room 50 || return 1
    if ! [ -w "$dot" ] || ! make_tmp; then
        why="cannot write to $dot"
        return 1
    fi
    has_glibc && allows_programs || return 1
    say "installing wasmtime $WASMTIME_VERSION into $dot (10 MB, once)"
    # pip comes first, as it knows more ways to log in to an index.
    if ! { has_pip && pip_unpack "wasmtime==$WASMTIME_VERSION" "$wasmtime_platform"; } && ! by_deno wasmtime; then
        cp -- "$tmp/log" "$tmp/failures"
        why="its download from the Python package index failed; $(download_advice)"
        return 1
    fi
    fetched=$tmp/wheel/wasmtime/linux-${system#* }/_libwasmtime.so
    why="the download is not the file that this launcher expects, so it is not used"
    [ -f "$fetched" ] && has_digest "$fetched" "$wasmtime_sha256" || return 1
    why="cannot write to $dot"
    mkdir -p -- "${wasmtime%/*}" && chmod 755 "$fetched" || return 1
    # Whoever passes the library on, as a package does, passes its licence on.
    cp -- "$tmp/wheel/wasmtime-$WASMTIME_VERSION.dist-info/licenses/LICENSE" "${wasmtime%/*}/" 2>/dev/null || :
    mv -f -- "$fetched" "$wasmtime"
}

# Runs cli/downloads/main.ts, which needs no npm package, and leaves its results in $tmp.
by_deno() (
    # A parent's value would hide the NPM_CONFIG_REGISTRY of this start.
    [ "$1" = wasmtime ] || unset LUX9_USERS_REGISTRY
    # Only npm knows where its global settings are if a version manager's script stands for it on PATH.
    if settings=$(cd -- "$root" && npm config get globalconfig --no-update-notifier --cache "$tmp/npm-cache" 2>/dev/null); then
        export NPM_CONFIG_GLOBALCONFIG="$settings"
    fi
    NO_COLOR=1 "$deno" run --quiet -A --no-config --no-lock "$root/cli/downloads/main.ts" "$1" "$tmp" >>"$tmp/log" 2>&1
)

# Sets $python to a Python that has pip. Where none is on PATH, the first line of pip's script names it.
has_pip() {
    for name in python3 pip3 pip python; do
        python=$(command -v "$name") || continue
        case $name in pip*) python=$(sed -n '1s/^#! *\([^ ]*python[^ ]*\).*/\1/p' "$python") ;; esac
        if (cd / && "$python" -m pip --version) >/dev/null 2>&1; then return 0; fi
    done
    return 1
}

# Unpacks the wheel of a requirement and a platform tag into $tmp/wheel. The wheels ask for a recent Python, but Lux9 uses only
# their machine code. So pip is told to download for another Python, and installs nothing. Before 19.2 it compares
# Requires-Python with its own Python despite --python-version, so the module that compares is given that version too.
pip_unpack() {
    TMPDIR=$tmp PIP_REQUIRE_VIRTUALENV=0 PIP_REQUIRE_HASHES=0 PIP_DISABLE_PIP_VERSION_CHECK=1 "$python" -c '
import sys
sys.path = [folder for folder in sys.path if folder]  # Not the working directory.
import argparse, importlib, re, runpy, pip
version = [int(number) for number in re.findall("[0-9]+", pip.__version__)]
if version < [19, 2]:
    module = importlib.import_module("pip.utils.packaging" if version < [10] else "pip._internal.utils.packaging")
    module.sys = argparse.Namespace(version_info=(3, 12, 0))
runpy.run_module("pip", run_name="__main__", alter_sys=True)
' download --no-input --no-cache-dir --no-deps --only-binary=:all: --retries 1 \
        --python-version 312 --platform "$2" --dest "$tmp/pip" "$1" </dev/null >"$tmp/log" 2>&1 &&
        (cd -- "$tmp" && "$python" -m zipfile -e pip/*.whl wheel && rm -r pip) >"$tmp/log" 2>&1
}

# Where a company's own certificate authority signs, the system's bundle knows it, and Node.js asks only its own.
trust_system_certificates() {
    [ -z "${NODE_EXTRA_CA_CERTS-}" ] || return 0
    for bundle in /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt \
        /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem; do
        if [ -r "$bundle" ]; then
            export NODE_EXTRA_CA_CERTS="$bundle"
            return 0
        fi
    done
}

find_architecture() {
    system=$(uname -sm)
    case $system in
    'Linux x86_64')
        cpu=x64 loader=/lib64/ld-linux-x86-64.so.2
        deno_sha256=$DENO_SHA256_x86_64 wheel_sha256=$DENO_WHEEL_SHA256_x86_64
        wasmtime_sha256=$WASMTIME_SHA256_x86_64 wasmtime_platform=$WASMTIME_PLATFORM_x86_64
        ;;
    'Linux aarch64')
        cpu=arm64 loader=/lib/ld-linux-aarch64.so.1
        deno_sha256=$DENO_SHA256_aarch64 wheel_sha256=$DENO_WHEEL_SHA256_aarch64
        wasmtime_sha256=$WASMTIME_SHA256_aarch64 wasmtime_platform=$WASMTIME_PLATFORM_aarch64
        ;;
    'Linux arm'* | 'Linux i'?86) die "this is a 32-bit system ($system), $NEEDS_64_BITS" ;;
    *) die "runs on Linux x86_64 and aarch64 only; this is $system" ;;
    esac
    deno_package=@deno/linux-$cpu-glibc
}

# Whether this system has the 64-bit glibc that Deno and wasmtime need; sets $why if not.
has_glibc() {
    why="this system has 32-bit programs on a 64-bit kernel, $NEEDS_64_BITS"
    [ "$(getconf LONG_BIT 2>/dev/null)" != 32 ] || return 1
    why="this system has musl as its C library, as Alpine does, and Lux9 needs glibc."
    why="$why Run it in a container or chroot of a distribution with glibc, such as Debian"
    case $(ldd --version 2>&1) in *musl*) return 1 ;; esac
    glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null | sed -n 's/^glibc 2\.\([0-9]*\).*/\1/p')
    why="this system has glibc 2.$glibc, and Lux9 needs 2.27 or later. Upgrade it, or run Lux9 in a container of a newer one"
    [ -z "$glibc" ] || [ "$glibc" -ge 27 ]
}

# Whether programs in $dot may run; sets $why if not.
allows_programs() {
    why="programs cannot run from $dot: its disk is mounted noexec, or keeps no permission to execute."
    if [ "$dot" = "$shared" ]; then
        why="$why Move $root to another disk, or mount this one with the option exec"
    else
        why="$why Set XDG_CACHE_HOME to a folder on another disk, or mount this one with the option exec"
    fi
    { echo '#!/bin/sh' >"$tmp/probe" && chmod 755 "$tmp/probe" && "$tmp/probe"; } 2>/dev/null
}

# Ends the start with the cause unless this Deno runs. The second argument is the advice for an unknown cause.
need_to_run() {
    answer=$("$1" --version 2>&1) && return 0
    code=$?
    has_glibc || die "$why"
    # NixOS has a stub in the loader's place, which prints the system's name.
    if [ -e /etc/NIXOS ] || [ ! -e "$loader" ] || [ "${answer#*NixOS}" != "$answer" ]; then
        die "this system, like NixOS, has no working $loader, which a downloaded Deno needs. Set LUX9_DENO to the" \
            "system's own Deno ($DENO_VERSION or a later 2.x), or enable programs.nix-ld on NixOS"
    fi
    case $answer in
    *libgcc_s*) die "Deno needs the library libgcc_s.so.1: install it (Debian: apt-get install libgcc-s1)" ;;
    *'Permission denied'*) die "$1 may not be executed: check its mode, and whether its disk is mounted noexec" ;;
    esac
    die "$1 does not run on this machine ($system): ${answer:-it ended with code $code}. $2"
}

# Whether $dot has room for so many MB; sets $why if not. On a full disk npm and pip cannot even log their errors.
has_room() {
    room=$(stat -f -c '%b %a * %S' -- "$dot" 2>/dev/null || stat -f -c '%b %a * %S' -- "${dot%/*}" 2>/dev/null) || return 0
    # Some file systems report no size.
    [ "${room%% *}" != 0 ] || return 0
    room=$((${room#* } / 1000000))
    why="the disk of $dot has $room MB free, and $1 MB are needed"
    [ "$room" -ge "$1" ]
}
need_room() { has_room "$1" || die "$why: free some space and start again"; }

# Everything is made in $tmp and then renamed, so two first starts at once cannot disturb each other.
make_tmp() {
    # What a killed start left, a day ago or more.
    find "$dot" -maxdepth 1 -name 'tmp.*' -mtime +0 -exec rm -rf -- {} + 2>/dev/null
    tmp=$(mktemp -d "$dot/tmp.XXXXXX") || return 1
    trap 'rm -rf -- "$tmp"' EXIT
    trap 'exit 129' HUP
    trap 'exit 130' INT
    trap 'exit 143' TERM
}

remove_tmp() {
    rm -rf -- "$tmp"
    trap - EXIT HUP INT TERM
}

has_digest() { case $(digest "$1") in "$2 "*) ;; *) return 1 ;; esac; }

# npm, pip and Deno exit with the same code for every cause, so only their output shows which advice fits.
download_advice() {
    if failed_with 'ENOSPC|EDQUOT|No space left|quota exceeded'; then
        echo "the disk of $dot is full, or your quota there is: free 300 MB and start again"
    elif failed_with 'checksum|is damaged|EINTEGRITY|match the hashes'; then
        echo "a download does not have its pinned hash: check the mirror or proxy that delivered it"
    elif failed_with 'not.?yet.?valid|not.?valid.?yet|cert.*expired'; then
        echo "a certificate is not valid at this machine's time, $(date): set the clock if that is wrong"
    elif failed_with 'certificate|self.signed'; then
        echo "the server's certificate is not trusted: install its authority in the system, or set npm's cafile or pip's cert"
    elif failed_with '(^|[ E])40[137]([ :,]|$)|ENEEDAUTH|User for |No input was expected'; then
        echo "the registry or proxy refused the request: check the credentials in .npmrc or pip.conf. For a proxy set HTTPS_PROXY"
    elif failed_with 'conn(ect|re)|network|dns error|ENOTFOUND|EAI_AGAIN|UNREACH|timed? ?out|proxy|sending request|[ E]50[0-4]([ :]|$)'; then
        echo "$NETWORK_ADVICE"
    elif failed_with '[ E]404|ETARGET|No matching|does not (list|exist)|not find npm'; then
        echo "the registry does not offer this version, or hides it without credentials:" \
            "check npm's registry (NPM_CONFIG_REGISTRY) and pip's index (PIP_INDEX_URL)"
    else
        echo "the cause is in the output of the download. If npm or pip is broken, repair it or install the other one"
    fi
}
failed_with() { grep -qiE "$1" "$tmp/failures" 2>/dev/null; }

# The user, password and query of a URL may be secrets.
show_log() {
    cat -- "$tmp/log" >>"$tmp/failures" || :
    tail -n 12 -- "$tmp/log" | sed 's#://[^ /]*@#://***@#g; s#://[^ /]*:[0-9]*[^ /0-9][^ ]*@#://***@#g; s#\(/[^ ?]*\)?[^ ]*#\1?***#g; s/^/    /' >&2
}
