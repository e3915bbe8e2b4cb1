/** The Linux kernel mounts a volume, for a few flows only. guest_vm_slow_test.ts has all, in each dialect. */
import { flowsInGuest, SHORT } from "./flows/flows.ts";
import { guestMissing } from "./guest/mod.ts";
import { interopTest, mustPass } from "./interop_test_case.ts";
import { twoMounts } from "./mounts.ts";
import { serverMissing, testServer } from "./server.ts";

const VERSION = "9p2000.L";
const FLOWS = "sed_in_place rename_over_open unlink_while_open symlinks hard_links appended_from_two_clients";
const GUEST_MS_MAX = 300_000;

const external = Deno.env.get("LUX9_TEST_ADDR") === undefined ? undefined : "only a node has volumes";
const missing = external ?? await guestMissing() ?? serverMissing(VERSION);

interopTest(`Linux mounts a volume by ${VERSION}: everyday flows`, missing, async (t) => {
  await using server = await testServer({ volumeAt: "/volume" });
  const mounts = twoMounts(server, VERSION);
  await mustPass(
    t,
    await flowsInGuest({
      way: VERSION,
      size: SHORT,
      mounts,
      folder: "/volume",
      only: FLOWS,
      timeoutMs: GUEST_MS_MAX,
    }),
  );
});
