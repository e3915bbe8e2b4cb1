/** Forty common programs, each with a typical use. A script starts in a folder of its own that holds a copy of `src`. */

/** Makes `src`: text files on both sides of 4,096 bytes, a binary file, subfolders and a small C project. */
export const SAMPLE = `mkdir -p src/sub/deep; cd src
for i in 1 2 3 4 5; do seq $((i * i * 437)) >n$i; done
seq 2000 | head -c 4096 >page; : >empty; seq 40000 | gzip -n >sub/binary; echo deep >'sub/deep/a name'
echo '{"list": ['"$(seq -s, 3000)"']}' >data.json
printf 'int twice(int n) { return 2 * n; }\\n' >twice.c
printf '#include <stdio.h>\\nint twice(int);\\nint main() { printf("%%d\\\\n", twice(21)); }\\n' >main.c
printf 'all: a b\\na: n1\\n\\tsort -r n1 >a\\nb: a\\n\\twc -l a >b\\n' >Makefile`;

const GIT = "git -c user.name=a -c user.email=a@example.org -c init.defaultBranch=main";

export const PROGRAMS: Readonly<Record<string, string>> = {
  ar: "ar rcD lib.a src/n1 src/n3; ar rD lib.a src/n2; ar t lib.a; ar p lib.a n3",
  awk: `awk '{ sum += $1; print >>("out" $1 % 3) } END { print sum }' src/n3`,
  bash:
    `bash -c 'exec 3>>log; for i in 1 2 3; do echo a$i >&3; echo b$i >>log; done; read -r x <src/n2; echo $x'`,
  cat: "cat src/n* src/sub/binary >all; cat src/page >>all",
  chmod: "chmod -R go-rwx src; chmod 755 src/n1; stat -c %a src/n1 src/sub",
  cmp: "cp src/n4 copy; cmp src/n4 copy; cmp src/n4 src/n5 2>&1 || echo $?",
  cp: "cp -rp src copy; cp src/n1 copy/n5; stat -c %Y copy/n2 src/n2 | uniq | wc -l",
  cpio:
    "find src | sort | cpio --quiet -o -H newc -C 65536 >a; mkdir out; (cd out; cpio --quiet -id <../a); rm a",
  dd:
    "dd if=src/n5 of=out bs=16k count=2 status=none; dd if=src/n1 of=out bs=100 seek=7 conv=notrunc,fsync status=none",
  diff: "cp -r src copy; echo more >>copy/n3; diff -ru src copy | grep -v '^[-+][-+]'",
  du: "du -b src/n5 src/sub/binary",
  ed: "printf '2,5d\\n$a\\nend\\n.\\nw\\nq\\n' | ed -s src/n3",
  find: "find src -type f -size +8 | sort; find src -name 'n[12]' -delete",
  gcc: "gcc -c src/twice.c; gcc src/main.c twice.o -o main; ./main; rm main twice.o",
  git:
    `${GIT} init -q; ${GIT} add src/n1 src/n3; ${GIT} commit -qm one; echo more >>src/n3; ${GIT} commit -qam two
    git show HEAD~:src/n3; git fsck; git rev-parse HEAD^{tree}; rm -rf .git`,
  grep: "grep -rn 1234 src | sort; grep -c . src/n5",
  gzip: "gzip -n src/n5 src/n4; gzip -t src/n5.gz; gzip -d src/n4.gz",
  head: "head -n 3000 src/n5; head -c -5000 src/n4; head -n -2 src/n3",
  install: "install -D -m 750 src/n3 bin/tool; install -m 640 src/n2 bin/tool",
  jq: "jq '.list | add' src/data.json",
  ln: "ln -s src/n1 soft; ln src/n2 hard; cat soft hard",
  ls: "ls -R src; ls -lS src/n* | awk '{ print $1, $5, $9 }'",
  make: "make -s -C src; make -q -C src --no-print-directory",
  mv: "mv src/n1 src/n2; mv src/n3 src/sub; mv src/sub moved",
  patch: "sed '3d;3000s/$/!/' src/n3 | diff -u src/n3 - | patch -s src/n3",
  perl: "perl -i.old -pe 's/1/one/' src/n3",
  python3: `python3 -c '
import os, shutil
shutil.copytree("src", "copy")
print(len(os.read(os.open("src/n5", os.O_RDONLY), 30000)))
with open("copy/n4", "r+b") as f: f.seek(5000); f.write(b"here"); f.truncate(9000)
os.replace("copy/n4", "copy/n1")'`,
  rm: "rm src/n1; rm -r src/sub; rm -f missing",
  rsync: "rsync -rt src/ copy/; rm src/n1; rsync -rt --delete src/ copy/",
  sed: "sed -i 's/2/two/' src/n3; sed -n '$p' src/n3",
  sha256sum: "sha256sum src/n* src/sub/binary >sums; sha256sum -c sums",
  sort: "sort -r -o src/n4 src/n4; sort -S 16k -T . src/n5",
  split: "split -b 10000 src/n5 part; split -n 3 src/n4 third",
  sqlite3: "sqlite3 db 'create table t(a); insert into t values (1), (2); select sum(a) from t'; rm db",
  tac: "tac src/n5 src/page src/n2",
  tail: "for f in src/n* src/page; do tail -n 1 $f; tail -n 1500 $f; tail -c 9000 $f; done",
  tar: "tar cf a.tar src; mkdir out; tar xf a.tar -C out; tar df a.tar; rm a.tar",
  vim: "vim -u NONE -i NONE -N -es -c '%s/3/three/' -c wq src/n3",
  xz: "xz -1 src/n5 src/n4; xz -t src/n5.xz; xz -d src/n4.xz",
  zip: "zip -qr a.zip src; unzip -q a.zip -d out; rm a.zip",
};
