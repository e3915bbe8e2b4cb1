import { asUser, DEVICES, MOUNTS, UNPRIVILEGED } from "../../support/privileges.ts";
import { interopTest } from "../interop_test_case.ts";
import { rigMissing, sh } from "./rig.ts";
import { LAUNCHER } from "../../../os/mod.ts";

const SCRIPT = new URL("user.sh", import.meta.url).pathname;
/** `daemon`: fusermount3 wants a user who has a name. */
const UID = 1;
// asUser(…) may put each command into a namespace of its own. Here all of them share one.
const words = asUser(UID);
const become = words.splice(words.indexOf("setpriv"));

const missing = rigMissing("fusermount3", "git", "unshare") ??
  [UNPRIVILEGED, MOUNTS, DEVICES].find((ability) => !ability.isThere())?.reason;

interopTest("fuse: an ordinary user mounts, or is told what is missing", missing, async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-user-" });
  try {
    await sh('exec "$@"', ...words, "unshare", "--mount", "sh", SCRIPT, folder, LAUNCHER, ...become);
  } finally {
    await Deno.remove(folder);
  }
});
