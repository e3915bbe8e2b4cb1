/** A node on a machine whose disks and networks change, or have coarse times. The cases are in changes.sh. */
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { exists } from "../../os/mod.ts";
import { mustPass, testMachine, whyNoMachine } from "./machine.ts";

const CASES = {
  "offline edits survive another device number": "renumbered_disk 256",
  "offline edits and the node's key survive that without birth times": "renumbered_disk 128",
  "an index of 0.2.0 survives it at the first start after the upgrade": "renumbered_disk 256 upgraded",
  "a copy with the same inode numbers is still noticed without birth times": "copied_file",
  "listeners wait for their address": "missing_address",
  "mounts wait for their disk or server": "absent_sources",
  "a served exFAT stick is never stale, and is waited for when unplugged": "served_stick",
  "no cache keeps the first of two changes in one second": "whole_seconds",
  "a wasmtime that aborts leaves the node running": "aborting_wasmtime",
};

const reason = exists("/dev/loop-control")
  ? whyNoMachine("mkfs.ext4", "mkfs.exfat", "mount.exfat-fuse", "losetup", "curl", "cc", "python3")
  : "needs loop devices";
interopTest("a node follows its machine", reason, (t) =>
  inFolder(async (folder) => {
    await using machine = testMachine(folder);
    for (const [name, call] of Object.entries(CASES)) {
      const script = `DENO='${Deno.execPath()}'; . "$CHECKOUT/tests/conditions/changes.sh"; ${call}`;
      await t.step(name, async () => void await mustPass(machine, script));
    }
  }));
