import assert from "node:assert/strict";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { VolumeStore } from "../../../state/volume/mod.ts";
import type { Member, SharedVolume } from "../../membership/mod.ts";
import type { RunningMesh } from "../../runtime/mod.ts";
import { keyOf } from "../anti_entropy/testing/volumes.ts";
import { MeshVolume } from "./mesh_volume.ts";
import { Transfers } from "./transfers.ts";

const SHARE = "diary";
const MEMBERS = [
  { name: "sharer", role: "admin" },
  { name: "named", role: "member" },
  { name: "unnamed", role: "member" },
  { name: "denied by a policy", role: "member" },
  { name: "removed", role: "member", removed: {} },
  { name: "relay", role: "relay" },
  { name: "guest", role: "relay", only: { share: SHARE } },
  { name: "guest of another volume", role: "relay", only: { share: "photos" } },
].map((member, i) => ({ ...member, key: keyOf(i + 1) }) as Member);

function keysOf(...names: string[]): Set<string> {
  return new Set(MEMBERS.filter(({ name }) => names.includes(name)).map(({ key }) => key));
}

/** The members that get an answer when they open a stream to the sharer's replica. */
async function served(store: VolumeStore, terms: Partial<SharedVolume>): Promise<string[]> {
  const [self, ...others] = MEMBERS;
  const membership = {
    members: new Map(MEMBERS.map((member) => [member.key, member])),
    volumes: new Map([[SHARE, { sharer: self.key, guests: keysOf("guest"), ...terms }]]),
    volumeKeys: new Map(),
  };
  const volume = new MeshVolume({
    id: SHARE,
    mesh: { kept: { self, membership }, nameOf: String, bytesPerSecondTo() {} } as unknown as RunningMesh,
    store,
    transfers: new Transfers(),
    isPaused: () => false,
    maySync: ({ name }) => name !== "denied by a policy",
    folders: () => Promise.resolve([]),
    onLocalChange() {},
    onError() {},
  });
  try {
    const names: string[] = [];
    for (const member of others) {
      const [here, there] = duplexPair();
      const meeting = volume.meet(member, here);
      if (await there.read(new Uint8Array(1)) !== null) names.push(member.name);
      there.close();
      await meeting;
    }
    return names;
  } finally {
    volume.close();
  }
}

Deno.test("a replica answers only the members and guests that its volume is shared with", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const store = stack.adopt(await VolumeStore.open(folder), (store) => store.close());
  assert.deepEqual(await served(store, {}), ["named", "unnamed", "guest"]);
  assert.deepEqual(await served(store, { with: keysOf("named", "removed", "guest") }), ["named", "guest"]);
});
