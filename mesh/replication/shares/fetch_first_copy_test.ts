import assert from "node:assert/strict";
import { NineError } from "../../../os/mod.ts";
import { fetchFirstCopy, type FetchOptions } from "./fetch_first_copy.ts";

Deno.test("a first copy ends when an attempt that was given up has finished all the same", async () => {
  const [self, source] = ["self", "source"].map((key) => ({ key, name: key, role: "admin" }));
  const membership = {
    members: new Map([["self", self], ["source", source]]),
    volumes: new Map([["id", { sharer: "source", holders: new Set(["source"]) }]]),
  };
  let attempts = 0;
  let stalls = 0;
  await fetchFirstCopy({
    id: "id",
    name: "photos",
    host: { folderOf: () => "", makeRoom() {} },
    mesh: {
      kept: { membership, self },
      peers: [{ key: "source", way: "direct" }],
      ping: () => Promise.resolve(),
      connect() {
        attempts++;
        throw new NineError("ETIMEDOUT", "The copy made no progress");
      },
    },
    transfers: { counted: () => {} },
    signal: AbortSignal.timeout(20_000),
    isHere: () => Promise.resolve(attempts > 0),
    onReason() {},
    onError() {},
    onStall: () => stalls++,
  } as unknown as FetchOptions);
  assert.deepEqual([attempts, stalls], [1, 1]);
});
