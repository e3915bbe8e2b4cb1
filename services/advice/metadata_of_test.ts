import assert from "node:assert/strict";
import { TestRepository } from "../../node/releases/client/testing/releases.ts";
import { metadataOf } from "./metadata_of.ts";

Deno.test("metadataOf reads the records of a real publisher and a real client", async () => {
  using repository = await TestRepository.create();
  const home = repository.base;
  await Deno.symlink(".", `${home}/release`);
  await repository.open();
  await repository.publish("1.0.0", {}, { validMs: 5 * 86_400_000 });
  const daysLeft = async (takesUpdates: boolean, publisher?: string) =>
    (await metadataOf(home, takesUpdates, publisher)).map(({ expiresMs }) =>
      Math.round((expiresMs - Date.now()) / 86_400_000)
    );
  assert.deepEqual(await daysLeft(false), [5]);
  assert.deepEqual(await daysLeft(true, "nas"), [90]);
  assert.deepEqual(await daysLeft(false, "nas"), []);
});
