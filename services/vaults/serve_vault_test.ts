import assert from "node:assert/strict";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import { invite } from "../../mesh/membership/mod.ts";
import { Node, secretOf, signerNamed } from "../../mesh/membership/testing/fixture.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { Errno } from "../../os/mod.ts";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { VaultServer } from "./serve_vault.ts";
import { folderName, RemoteStore } from "./store/mod.ts";

const NAME = "c".repeat(32);
const BYTES = Uint8Array.of(1, 2, 3);
const REFUSED = { errno: Errno.EACCES };

Deno.test("a vault node lets guests and readers read a backup, and only members change it", () =>
  inFolder(async (root) => {
    const nas = new Node("nas").found();
    const [{ id: share }] = nas.write({ kind: "share", volume: "v", name: "album", isReadOnly: false });
    const folder = folderName(share);
    const secret = secretOf("guest");
    nas.write(invite(secret, { role: "relay", only: { share, mayWrite: true }, uses: 1, expires: 2 ** 32 }));
    nas.admit("guest", secret);
    for (const role of ["member", "reader", "relay"] as const) nas.join(role, role);
    const mesh = {
      kept: { self: { isVault: true }, membership: nas.operations.membership },
      bytesPerSecondTo: () => undefined,
    } as unknown as RunningMesh;
    const server = new VaultServer(root);

    async function as(name: string, act: (store: RemoteStore) => Promise<void>): Promise<void> {
      const [near, far] = duplexPair();
      const served = server.serve(mesh, signerNamed(name).key, far);
      const store = new RemoteStore(near);
      try {
        await act(store);
      } finally {
        store.close();
        await served;
      }
    }

    await as("member", async (store) => {
      await store.lock(folder, "create");
      await store.put(NAME, BYTES);
    });
    for (const name of ["guest", "reader"]) {
      await as(name, async (store) => {
        // A guest that asks to write gets the lock for reading.
        await store.lock(folder, "write").catch(() => store.lock(folder, "read"));
        await assert.rejects(store.put(NAME, new Uint8Array(1)), REFUSED, name);
        await assert.rejects(store.remove(NAME), REFUSED, name);
        await assert.rejects(store.drop(), REFUSED, name);
        assert.deepEqual([...(await store.get(NAME))!], [...BYTES]);
      });
    }
    for (const name of ["relay", "stranger"]) {
      await as(name, (store) => assert.rejects(store.lock(folder, "read"), REFUSED, name));
    }
  }));
