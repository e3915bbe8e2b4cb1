/** A program that copies a file onto itself by a second route must not empty it. */
import assert from "node:assert/strict";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing, sh } from "./rig.ts";

interopTest(
  "a file is not truncated by a process that reads it by another route",
  rigMissing("python3"),
  async () => {
    await using rig = await Rig.start();
    await using one = await rig.mount();
    await using two = await rig.mount();
    const said = await sh(
      `disk=${rig.hostFolder} one=${one.directory} two=${two.directory}
    try() { if "$@" 2>/dev/null; then echo done; else echo refused; fi; }
    echo text >$disk/f; echo text >$one/volume/f; echo else >$disk/other
    try cp $disk/f $one/host/
    try cp $one/host/f $two/host/
    try cp $one/volume/f $two/volume/
    try sh -c "sort <$disk/f >$one/host/f"
    try python3 -c "import os; source = open('$disk/f'); os.truncate('$one/host/f', 0)"
    cat $disk/f $one/volume/f
    try cp $disk/other $one/host/f
    try cp $one/host/f $two/volume/f
    try python3 -c "source = open('$one/host/f'); open('$one/host/f', 'w').write('own\\n')"
    try python3 -c "log = open('$disk/f', 'a'); open('$one/host/f', 'w').write('last\\n')"
    cat $disk/f $one/volume/f`,
    );
    assert.equal(
      said.trim().split("\n").join(" "),
      "refused refused refused refused refused text text done done done done last else",
    );
  },
);
