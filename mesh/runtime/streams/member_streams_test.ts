import assert from "node:assert/strict";
import type { Key } from "../../membership/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { FrameStream } from "../../network/frame_stream.ts";
import { twoMembers } from "../testing/members.ts";
import type { StoredMembership } from "../stored_membership.ts";
import { MEMBER } from "../member_protocol.ts";
import { MemberStreams } from "./member_streams.ts";

interface Node {
  readonly kept: StoredMembership;
  readonly talks: MemberStreams;
  readonly troubles: string[];
  readonly versions: Map<Key, string>;
}

function node(kept: StoredMembership): Node {
  const errors: string[] = [];
  const versions = new Map<Key, string>();
  const talks = new MemberStreams({
    kept,
    gossip: { subscribe: () => () => {}, publish() {} },
    about: () => ({ protocol: 1, version: "1.2.3", addresses: [] }),
    onAbout: (key, { version }) => void versions.set(key, version),
    onError: (_, reason) => void errors.push(reason),
  });
  return { kept, talks, troubles: errors, versions };
}

function twoNodes(): [Node, Node] {
  const [alpha, beta] = twoMembers();
  return [node(alpha), node(beta)];
}

Deno.test("MemberStreams: an operation of one member reaches the other, and each learns the other's version", async () => {
  const [alpha, beta] = twoNodes();
  const [here, there] = duplexPair();
  const talks = [alpha.talks.talk(beta.kept.key, here), beta.talks.talk(alpha.kept.key, there)];
  beta.kept.write({ kind: "share", volume: "v", name: "notes", isReadOnly: false });
  await until("alpha hears of the volume", () => alpha.kept.membership.volumes.size === 1);
  assert.equal(alpha.versions.get(beta.kept.key), "1.2.3");
  assert.ok(await alpha.talks.ping(beta.kept.key, "beta") >= 0);
  alpha.talks.close();
  beta.talks.close();
  await Promise.all(talks);
  await assert.rejects(alpha.talks.ping(beta.kept.key, "beta"), /beta is away/);
  assert.deepEqual([...alpha.troubles, ...beta.troubles], []);
});

Deno.test("MemberStreams: a protocol violation closes the stream, and frames of a later version are ignored", async () => {
  const [alpha, beta] = twoNodes();
  for (
    const [kind, text, reason] of [
      [MEMBER.about, "{}", /of itself cannot be read/],
      [MEMBER.about, "\xff", /of itself cannot be read/],
      [MEMBER.operations, "nonsense", /./],
    ] as const
  ) {
    const [here, there] = duplexPair();
    const talk = alpha.talks.talk(beta.kept.key, here);
    const hostile = new FrameStream(there, 2 ** 20);
    await hostile.send(99, new Uint8Array(3));
    await hostile.send(kind, new TextEncoder().encode(text));
    await talk;
    assert.match(alpha.troubles.pop()!, reason);
  }
  alpha.talks.close();
  beta.talks.close();
  assert.equal(alpha.kept.members.length, 2);
});
