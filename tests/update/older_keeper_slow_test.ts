/** Real older releases as the installed program: they keep today's node, but do not update straight to it or come back. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { PREVIOUS_VERSION } from "../../lib/previous_release.ts";
import { releaseFacts } from "../../node/releases/manifest/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import {
  BUCKET_RELEASE,
  GUEST_RELEASE,
  PREPARE_RELEASE,
  releaseMissing,
  THIN_RELEASE,
  TOO_OLD_RELEASE,
  VAULT_RELEASE,
} from "../released/program.ts";
import { amount } from "../support/form.ts";
import { inFolder } from "../support/lux9_command.ts";
import { KeptHome, namespacesMissing } from "./kept_home.ts";
import { type Patches, replaced, writeTestRelease } from "./test_release.ts";
import { statusWhen } from "./updates.ts";

const RELEASES = [
  VAULT_RELEASE,
  TOO_OLD_RELEASE,
  BUCKET_RELEASE,
  GUEST_RELEASE,
  THIN_RELEASE,
  PREPARE_RELEASE,
];
const NO_ANSWER: Patches = {
  "cli/node/await_start.ts": (source) => replaced(source, '"/update.json"', '"/missing"'),
};

for (const release of RELEASES.slice(0, amount(2, RELEASES.length))) {
  const missing = await namespacesMissing() ?? await releaseMissing(release);
  interopTest(
    `a node of ${release} is refused an update that skips a release`,
    missing,
    () => inFolder((folder) => checkRefusal(release, folder)),
  );
  interopTest(
    `the keeper of ${release} takes the previous release to today's, and back`,
    missing,
    () => inFolder((folder) => checkKeeper(release, folder)),
  );
}

interopTest(
  "the refusal also comes if the old node has not told its version, and that node then runs again",
  await namespacesMissing() ?? await releaseMissing(TOO_OLD_RELEASE),
  () => inFolder((folder) => checkRefusal(TOO_OLD_RELEASE, folder, NO_ANSWER)),
);

async function checkRefusal(release: string, folder: string, patches?: Patches): Promise<void> {
  const home = await KeptHome.make(`${folder}/home`, release);
  const { version } = await releaseFacts(dirname(home.installed));
  await using _keeper = home.start();
  await home.runs(version);
  const pid = await home.pid();
  await publish(home, folder, patches);
  await home.lux9("update", "roll", "90.0.0");
  const { last } = await statusWhen(home.path, "the update ends", ({ last }) => last, 300_000);
  assert.equal(last!.kind, "failed");
  assert.ok(
    last!.reason!.includes(`this node runs ${version}. First run lux9 update roll ${PREVIOUS_VERSION}`),
    last!.reason,
  );
  await home.runs(version);
  if (!patches) assert.equal(await home.pid(), pid, "the old node has not even stopped");
}

async function checkKeeper(release: string, folder: string): Promise<void> {
  const home = await KeptHome.make(`${folder}/home`, release);
  await home.takePreviousRelease();
  await using keepers = new AsyncDisposableStack();
  let keeper = keepers.use(home.start());
  await home.runs(PREVIOUS_VERSION);
  await home.lux9("mkdir", "/data/before");
  await publish(home, folder);
  await home.lux9("update", "roll", "90.0.0", "--wait");
  await home.runs("90.0.0");
  await home.lux9("mkdir", "/data/after");
  if (release === VAULT_RELEASE) {
    assert.match(await home.lux9("update", "status"), /install 90\.0\.0 by hand/);
    // This keeper exits with its node, and does not count the start of the trial. The node ends its own crash loop.
    for (let crashes = 0; crashes < 4; crashes++) {
      await home.runs("90.0.0");
      Deno.kill(await home.pid(), "SIGKILL");
      await keeper.status;
      keeper = keepers.use(home.start());
    }
    assert.equal((await keeper.status).code, 1);
    keepers.use(home.start());
  } else await home.lux9("update", "rollback", "--wait");
  await home.runs(PREVIOUS_VERSION);
  assert.equal(await home.lux9("ls", "/data"), "after/\nbefore/\n");
}

/** Publishes this checkout as 90.0.0. */
async function publish(home: KeptHome, folder: string, patches?: Patches): Promise<void> {
  await home.lux9("release", "init", "--root-key", `${folder}/root.key`);
  await home.lux9("release", "publish", writeTestRelease(`${folder}/next`, "90.0.0", patches));
}
