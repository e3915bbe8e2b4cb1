/** The files from which a hosted server gets its code and its state. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { mkdtempDisposableSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { z } from "zod";
import type { RequestContext } from "../../../9p/mod.ts";
import { packState, unpackState } from "../../../cli/hosting/state_archive.ts";
import { checkedJson } from "../../../lib/json.ts";
import { absoluteMap, IMPORT_MAP, importMapFlag } from "../../../sdk/launch/import_maps.ts";
import { LOCK, lockOfOnly } from "../../../sdk/launch/lock.ts";
import { readConfig } from "../../../sdk/launch/read_json.ts";
import { withConfinementAdvice } from "../../../sdk/process/confinement_advice.ts";
import { answerControl } from "../../../services/hosting/control.ts";
import type { HostedServers } from "../../../services/hosting/hosted_servers.ts";
import { importedBy, languageOf } from "../../../services/hosting/programs/code_files.ts";
import { ofText, type Parser } from "./parsers.ts";
import { NineError } from "../../../os/mod.ts";
import { STORE_NAME, TemporaryStore } from "../../../sdk/files/temporary_store.ts";

export const HOSTING: Readonly<Record<string, Parser>> = {
  "servers' deno.json": ofFile(
    async (file, text) => {
      const plain = await Promise.try(JSON.parse, text).catch(() => undefined);
      const reading = readConfig(z.unknown(), file);
      if (plain === undefined) await reading;
      else assert.deepEqual(await reading.catch(String), plain);
    },
    '{"imports": {"a//": "/*\\",]*/"}, "b": [1, 2]}',
    '// c\n{"a\\"": [1, /* b */ ],\n}',
  ),
  "servers' import maps": ofText(
    (text) => importMapFlag(absoluteMap(checkedJson(IMPORT_MAP, text, "map"), "/v/map.json"), {}),
    '{"imports":{"zod":"npm:zod@4","./a":"/b.ts"},"scopes":{"./c.ts":{"d":"../d.ts"}}}',
  ),
  "servers' lock files": ofText(
    (text) => {
      const lock = checkedJson(LOCK, text, "lock");
      assert.deepEqual(lockOfOnly(lock, new Set(Object.keys(lock.npm))).npm, lock.npm);
      assert.ok(Object.values(lock.npm).every((one) => !("tarball" in one)));
    },
    '{"version":"5","specifiers":{"npm:@a/b@1":"1.0.0"},"npm":{"@a/b@1.0.0_c@2":{"integrity":"x","tarball":"t","os":["linux"]}}}',
  ),
  "servers' Python imports": ofFile(
    async (file) => {
      const found = await importedBy(file, await languageOf(file, undefined), [], []);
      assert.ok(found.every((path) => path === file));
    },
    "#!/usr/bin/env python3.11\nimport a.b as c, d; from words.x import y\nfrom unfinished\n",
    `#!/bin/python\n# Note: import ${"a".repeat(300)}\n`,
  ),
  "servers' temporary files": ofFile(
    (file) => {
      Deno.mkdirSync(`${file}-state/${STORE_NAME}`, { recursive: true });
      Deno.renameSync(file, `${file}-state/${STORE_NAME}/1`);
      using restored = new DisposableStack();
      restored.adopt(console.error, (error) => console.error = error);
      console.error = (text) => {
        throw new NineError("EINVAL", text);
      };
      const [[slot, { folder, name, user }]] = new TemporaryStore(`${file}-state`).load();
      for (const field of [slot, folder, name, user]) assert.equal(typeof field, "string");
    },
    '["1/a.tmp","/notes","a.tmp","ann"]\ntext\n',
    '["1/a.tmp"]\n',
  ),
  "servers' control lines": ofText(
    async (line) => {
      const refuse = () => {
        throw new NineError("ENOENT", "There is no such server");
      };
      const node = { config: {}, home: "/nonexistent" };
      const servers = { all: new Map(), failedLogs: new Map(), required: refuse, node };
      // Other verbs would need a node.
      if (!/^\s*(ls|check-set|check-export|check-swap)(\s|$)/.test(line)) refuse();
      await answerControl(servers as unknown as HostedServers, line, {} as RequestContext);
    },
    "ls",
    `check-set a '{"options":{"b":1},"limits":{"c":null},"grants":{"read":["/d"],"tree":[{"path":"/e"}]}}'`,
    "check-export a 0123456789abcdef",
  ),
  "servers' errors": ofText(
    (text) => assert.ok(withConfinementAdvice(text).length >= text.length),
    "spawn ls EPERM:\n at a",
    "Cannot find module 'a.node'",
  ),
  "servers' exported names": {
    ...ofFile(
      async (file, text) => {
        const name = `n${text.replace(/[/\0]/g, "").slice(0, 80).toWellFormed()}`;
        Deno.mkdirSync(`${file}-from/state/${name}`, { recursive: true });
        Deno.mkdirSync(`${file}-to`);
        Deno.renameSync(file, `${file}-from/state/${name}/${name}`);
        Deno.symlinkSync(`${name}/${name}`, `${file}-from/state/link`);
        await packState(`${file}-from`, file);
        await unpackState(file, `${file}-to`);
        assert.deepEqual(readdirSync(`${file}-to/state`).sort(), ["link", name]);
        assert.equal(Buffer.from(Deno.readFileSync(`${file}-to/state/link`)).toString(), text);
      },
      "é a.db",
      "long name ".repeat(5),
    ),
    count: 5,
  },
};

export function ofFile(run: (file: string, text: string) => unknown, ...samples: string[]): Parser {
  const parser = ofText(async (text) => {
    using folder = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
    Deno.writeTextFileSync(`${folder.path}/input`, text);
    await run(`${folder.path}/input`, text);
  }, ...samples);
  return { ...parser, count: 60 };
}
