import assert from "node:assert/strict";
import { mem } from "../../servers/mem/mod.ts";
import { Principals } from "../principal.ts";
import { NOFID, NOTAG, typeName } from "../wire/codec.ts";
import type { Body, TName } from "../wire/messages.ts";
import { Reader } from "../wire/reader.ts";
import { Writer } from "../wire/writer.ts";
import { Engine } from "./engine.ts";
import type { FileServer, User } from "./file_server.ts";
import { Replies } from "./replies.ts";
import { HANDLERS } from "./dialects/handlers.ts";
import { Session } from "./session.ts";
import type { Outlet } from "./outlet.ts";

Deno.test("Session: a tag is free from the moment of its reply", async () => {
  const server = mem() as FileServer;
  const attach = server.attach.bind(server);
  server.attach = (...args) => Promise.resolve(attach(...args));
  const out = new Replies();
  const session = new Session(
    new Engine(server, { principals: new Principals() }),
    { address: "test", strict: false, identify: () => ({ name: "ada", standing: "owner" }) as User },
    { out, kick() {} } as Outlet,
    HANDLERS,
  );
  function send<K extends TName>(name: K, tag: number, body: Body<K>): void {
    const frame = new Writer();
    session.codec.encode(frame, name, tag, body);
    const bytes = frame.written();
    out.clear();
    session.receive(bytes[4], tag, new Reader(bytes).window(7, bytes.length));
  }
  const reply = () => typeName(out.written()[4]);

  send("Tversion", NOTAG, { msize: 8192, version: "9P2000.L" });
  send("Tattach", 1, { fid: 0, afid: NOFID, uname: "ada", aname: "", nUname: NOFID });
  // A connection that polls its socket can get the client's next request one microtask after the reply.
  for (let turns = 0; out.length === 0 && turns < 100; turns++) await undefined;
  assert.equal(reply(), "Rattach");
  send("Tclunk", 1, { fid: 0 });
  assert.equal(reply(), "Rclunk");
});
