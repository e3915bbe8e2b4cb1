/** The messages of leases, and the operations that change a mesh's membership. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { codecOf, HEADER_BYTES, LEASES_VERSION } from "../../../9p/wire/codec.ts";
import type { Body, Message } from "../../../9p/wire/messages.ts";
import { Reader } from "../../../9p/wire/reader.ts";
import { Writer } from "../../../9p/wire/writer.ts";
import { SIGNATURE_BYTES } from "../../../lib/signing/mod.ts";
import { idOf } from "../../../mesh/membership/encoding.ts";
import { invite } from "../../../mesh/membership/mod.ts";
import { Node, secretOf, textOf } from "../../../mesh/membership/testing/fixture.ts";
import { NineError } from "../../../os/mod.ts";
import { ofBytes, type Parser } from "./parsers.ts";

const CODEC = codecOf(LEASES_VERSION);

export const MESH: Readonly<Record<string, Parser>> = {
  "messages of leases": ofBytes((bytes) => {
    const message = decode(bytes);
    assert.doesNotMatch(CODEC.show(message), /\n/);
    assert.doesNotThrow(() => assert.deepEqual(decode(encode(message)), message));
  }, ...leaseMessages().map(encode)),
  "operations for guests, owners and names": membershipOperations("nas"),
  "operations by guests": membershipOperations("guest"),
};

/** Each list in them has one item. */
function leaseMessages(): Message[] {
  const names = ["Tlook", "Rlook", "Tnews", "Rnews", "Tif"] as const;
  return names.map((name) => CODEC.any(name, (below) => Math.min(1, below - 1)) as Message);
}

function encode({ kind, tag, ...body }: Message): Uint8Array {
  const writer = new Writer();
  CODEC.encode(writer, kind, tag, body as Body<typeof kind>);
  return writer.written();
}

function decode(frame: Uint8Array): Message {
  if (frame.length < HEADER_BYTES) throw new NineError("EPROTO", "The header is cut short");
  const from = new Reader(new Uint8Array(frame)).window(HEADER_BYTES, frame.length);
  const message = CODEC.decode(frame[4], 1, from);
  if (!message || from.malformed || from.left > 0) throw new NineError("EPROTO", "The message is malformed");
  return message;
}

/** An input is signed after its mutation, so that it reaches the rules. */
function membershipOperations(author: "nas" | "guest"): Parser {
  const admin = new Node("nas").found();
  const { key: member } = admin.join("laptop");
  const terms = { volume: "v", name: "album", isReadOnly: false };
  const [{ id: share }] = admin.write({ kind: "share", ...terms });
  const guest = { role: "relay", only: { share, mayWrite: true }, uses: 1, expires: 2 ** 32 } as const;
  const [{ id: invitation }] = admin.write(invite(secretOf("first"), guest));
  if (author === "guest") admin.admit(author, secretOf("first"));
  const guestBodies = [
    { kind: "guest-copy", share, isHeld: true },
    { kind: "guest-keys", keys: [{ key: member }] },
  ] as const;
  const adminBodies = [
    invite(secretOf("second"), guest),
    { kind: "cancel", invitation },
    { kind: "hand-over", share, member },
    { kind: "rename", member, name: "desk", former: "laptop" },
    { kind: "share", ...terms, changes: share, with: [], isEnded: true },
    { kind: "owner-share", ...terms, changes: share },
    { kind: "owner-unshare", share },
  ] as const;
  const bodies = author === "guest" ? guestBodies : adminBodies;
  const copy = () => new Node(author, admin.operations);
  const { signer } = copy();
  return {
    samples: bodies.map((body) => copy().write(body)[0].bytes.subarray(SIGNATURE_BYTES)),
    count: 15 * bodies.length,
    run(content) {
      const bytes = new Uint8Array(SIGNATURE_BYTES + content.length);
      bytes.set(content, SIGNATURE_BYTES);
      bytes.set(signer.sign(Buffer.from(`lux9 operation ${idOf(bytes)}`)));
      const { operations } = copy();
      operations.add(bytes);
      assert.doesNotThrow(() =>
        assert.equal(textOf(new Node("other", operations).operations), textOf(operations))
      );
    },
  };
}
