# sh three_uses.sh, as an ordinary user with lux9 on PATH, on a machine with a network of its own.
# Follows the README: a mount, a translator, and a folder that two nodes sync and one backs up. Other programs check each result.
set -eux
export XDG_CACHE_HOME="$HOME/.cache"
top=$(mktemp -d "$HOME/uses.XXXXXX")
mkdir "$top/alpha" "$top/beta"
cd "$top"
alpha() { HOME=$top/alpha lux9 "$@"; }
beta() { HOME=$top/beta lux9 "$@"; }
trap 'set +ex; cd /; { alpha umount "$top/tree"; alpha down; beta down; } >/dev/null 2>&1' EXIT
eventually() {
    for _ in $(seq 300); do "$@" && return || sleep 0.5; done
    return 1
}

alpha up --demo --detach
[ "$(alpha cat '/x/csv2json:header=false,jq:map(.[2] | tonumber) | max/data/sensors/today.csv')" = 27 ]

mkdir tree
alpha mount tree
echo 'buy stamps' >tree/data/notes/today.txt
[ "$(cat tree/x/md2html/data/notes/today.txt)" = '<p>buy stamps</p>' ]
alpha umount tree
[ "$(alpha cat /data/notes/today.txt)" = 'buy stamps' ]

alpha translator new numbered --lang ts
(cd numbered && alpha translator build && alpha translator install)
[ "$(alpha cat /x/head:1,numbered/data/notes/plan.md)" = "$(printf '1\t# Plan')" ]

beta up --detach
alpha mesh init lab --name alpha
beta join "$(alpha invite | grep -o 'lux9a[^ ]*' | head -n 1)" --name beta
mkdir -p alpha/notes/photos
echo first >alpha/notes/letter.txt
head -c 3000000 /dev/urandom >alpha/notes/photos/large
alpha share alpha/notes --sync
beta subscribe notes --sync beta/notes
diff -r alpha/notes beta/notes
echo second >beta/notes/letter.txt
rm beta/notes/photos/large
beta status --wait
eventually diff -r alpha/notes beta/notes
[ "$(cat alpha/notes/letter.txt)" = second ]
[ ! -e alpha/notes/photos/large ]

head -c 30000000 /dev/urandom >alpha/notes/photos/film
alpha vault add "$top/alpha/notes" "$top/usb" | grep -o 'AGE-SECRET.*' >key
alpha vault sync
beta vault restore "$top/usb" --key key --to "$top/restored"
diff -r alpha/notes restored
