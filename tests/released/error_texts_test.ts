import assert from "node:assert/strict";
import { dirname } from "node:path";
import { errorText } from "../../9p/error_text.ts";
import { Errno } from "../../os/mod.ts";
import { inFolder } from "../support/lux9_command.ts";
import { BUCKET_RELEASE, releaseMissing, THIN_RELEASE, unpackRelease } from "./program.ts";

// The three releases before it have the same tables.
Deno.test(`${BUCKET_RELEASE} reads today's error texts as it reads its own`, async (t) => {
  const missing = await releaseMissing(BUCKET_RELEASE);
  if (missing) return console.log(`SKIP ${t.name}: ${missing}`);
  await inFolder(async (folder) => {
    const root = dirname(await unpackRelease(BUCKET_RELEASE, folder));
    const { errnoOfPhrase, phraseOf } = await import(`${root}/9p/phrases.ts`);
    for (const [name, errno] of Object.entries(Errno)) {
      assert.equal(errnoOfPhrase(errorText(errno)), errnoOfPhrase(phraseOf(errno)), name);
    }
  });
});

Deno.test(`${THIN_RELEASE} reads today's error texts as it reads its own`, async (t) => {
  const missing = await releaseMissing(THIN_RELEASE);
  if (missing) return console.log(`SKIP ${t.name}: ${missing}`);
  await inFolder(async (folder) => {
    const root = dirname(await unpackRelease(THIN_RELEASE, folder));
    const { errnoOfPhrase } = await import(`${root}/9p/errno_of_phrase.ts`);
    const { errorText: ownText } = await import(`${root}/9p/error_text.ts`);
    for (const [name, errno] of Object.entries(Errno)) {
      assert.equal(errnoOfPhrase(errorText(errno)), errnoOfPhrase(ownText(errno)), name);
    }
  });
});
