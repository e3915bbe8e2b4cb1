import assert from "node:assert/strict";
import { FRAME, FrameReader, type FromWorker, packFrame } from "../volume/mod.ts";
import { ExchangeSessions, type ExchangeSessionsOptions } from "./exchange_sessions.ts";

Deno.test("any number of conflicts is reported, in frames within the reader's limit", async () => {
  const conflicts = Array.from({ length: 30_000 }, (_, i) => ({
    path: `/folder/${i}.conflict`.padEnd(200, "x"),
    of: `/folder/${i}`,
    lost: "contents" as const,
    by: "somebody",
    sec: 1_700_000_000,
    size: i,
  }));
  const posted: FromWorker[] = [];
  const ended = Promise.withResolvers<void>();
  const post = (message: FromWorker) => {
    posted.push(message);
    if (message.kind === "exchangeEnded") ended.resolve();
  };
  // Listing conflicts needs no other option.
  const exchanges = new ExchangeSessions(
    { conflicts: () => conflicts, post } as unknown as ExchangeSessionsOptions,
  );
  const payload = new TextEncoder().encode(JSON.stringify({ do: "conflicts" }));
  exchanges.frame({ kind: "exchange", id: 1, frame: { kind: FRAME.word, payload } });
  await ended.promise;
  const reader = new FrameReader();
  const told = posted.flatMap((message) =>
    message.kind === "exchange" ? [...reader.add(packFrame(message.frame))] : []
  )
    .flatMap(({ payload }) => JSON.parse(new TextDecoder().decode(payload)).conflicts);
  assert.deepEqual(told, conflicts);
});
