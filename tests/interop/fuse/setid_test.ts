/** A mount clears setuid and setgid where a disk does. */
import assert from "node:assert/strict";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing, sh } from "./rig.ts";

const CHANGES = [
  ": >f",
  "echo x >>f",
  "echo x 1<>f",
  "truncate -s 1 f",
  "chown 0 f",
  "chgrp 0 f",
  "chown : f",
  "touch f",
  "cat f",
];
/** Without this capability, root's writes end the bits as everybody's do. */
const UNPRIVILEGED = "setpriv --bounding-set=-fsetid --inh-caps=-fsetid";

const missing = rigMissing("setpriv") ?? (Deno.uid() === 0 ? undefined : "needs root");

interopTest("fuse: setuid and setgid end as on a disk", missing, async () => {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  const script = ["6755", "2745", "644"].flatMap((mode) =>
    ["", UNPRIVILEGED].flatMap((prefix) =>
      CHANGES.map((change) =>
        `rm -f f; echo text >f; chmod ${mode} f; ${prefix} sh -c '${change}' >/dev/null; stat -c '${mode} ${prefix} ${change}: %a' f`
      )
    )
  ).join("\n");
  const expected = await sh(`cd "$1"; ${script}`, rig.folder);
  assert.match(expected, /^6755 setpriv .* : >f: 755$/m);
  for (const kind of ["volume", "host"]) {
    assert.equal(await sh(`cd "$1"; ${script}`, `${mount.directory}/${kind}`), expected, kind);
  }
  // The first mount has the old mode cached, and must neither bring it back nor keep the new bits.
  const afterOthersChmod = (before: string, after: string) =>
    sh(
      `cd "$1"; touch g; chmod ${before} g; stat g >/dev/null; chmod ${after} "$2"; chown 0 g; stat -c %a "$2"`,
      `${mount.directory}/host`,
      `${rig.hostFolder}/g`,
    );
  assert.deepEqual(
    [await afterOthersChmod("4755", "700"), await afterOthersChmod("755", "4700")],
    ["700", "700"],
  );
});
