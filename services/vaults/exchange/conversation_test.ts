import assert from "node:assert/strict";
import { ROOT_INO } from "../../../state/store/mod.ts";
import { Conversation, replicaOf } from "./conversation.ts";
import { World } from "./testing/vaults.ts";

Deno.test("an exchange fails with the kind left-exchange when its volume becomes thin", async () => {
  await using world = new World();
  const { store } = await world.copy();
  using talk = await Conversation.begin(replicaOf(store), { do: "sync", isVault: true });
  await talk.expect();
  const folder = world.path();
  await Deno.mkdir(folder);
  await store.thin.attach(folder, ROOT_INO, true, new AbortController().signal);
  await assert.rejects(talk.receive(), { code: "EIO", errorKind: "left-exchange" });
});
