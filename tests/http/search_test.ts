import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import type { Hits } from "../../faces/client/search/mod.ts";
import { zipStream } from "../../faces/zip/zip_stream.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { pause } from "../../lib/async/pause.ts";
import { IS_SHORT } from "../support/form.ts";
import { ok } from "../support/lux9_command.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { ALICE, expect } from "./requests.ts";
import { HttpRig } from "./rig.ts";
import { zip } from "../translators/archives.ts";

const GALLERY = new URL("../../translators/gallery/", import.meta.url);

async function zipped(name: string, text: string): Promise<Uint8Array> {
  const entry = { name, mode: 0o100644, modified: new Date(), contents: new TextEncoder().encode(text) };
  return concatenate(await Array.fromAsync(zipStream(ReadableStream.from([entry]))));
}

Deno.test("search by the API and by MCP", async (t) => {
  await using rig = await HttpRig.start({ yaml: ALICE });
  await using tree = await Tree.dial(rig.node.socket);
  async function found(words: string, token = rig.token): Promise<string[]> {
    for (const endMs = Date.now() + 300_000; Date.now() < endMs; await pause(100)) {
      const url = `/api/v1/search/contents?${new URLSearchParams({ words })}`;
      const { hits, complete }: Hits = JSON.parse(await expect(200, rig.fetch(url, { token })));
      if (complete) return hits.map(({ path, excerpt }) => `${path}: ${excerpt}`).sort();
    }
    assert.fail("The index is not complete");
  }
  await tree.mkdir("/data/open", 0o755);
  await tree.writeFile("/data/open/a.txt", "it's a walrus", 0o644);
  await tree.writeFile("/data/private.txt", "walrus", 0o600);

  await t.step("each token finds only its own files", async () => {
    assert.equal((await found("walrus")).length, 2);
    for (const grant of [{ user: "alice" }, { scopes: ["/data/open:read"] }]) {
      const token = await rig.newToken(grant);
      assert.deepEqual(await found("walrus", token), ["/data/open/a.txt: it's a walrus"]);
      const params = { name: "search", arguments: { path: "/", words: "it's walrus" } };
      const json = {
        jsonrpc: "2.0",
        id: 1,
        method: "initialize",
        params: {
          protocolVersion: "2025-06-18",
          capabilities: {},
          clientInfo: { name: "test", version: "1" },
        },
      };
      const begun = await rig.fetch("/mcp", { token, json });
      await expect(200, begun);
      const headers = { "mcp-session-id": begun.headers.get("mcp-session-id")! };
      const answer = await expect(
        200,
        rig.fetch("/mcp", { token, headers, json: { ...json, method: "tools/call", params } }),
      );
      const { matches } = JSON.parse(JSON.parse(answer).result.content[0].text);
      assert.deepEqual(matches.map(({ text }: { text: string }) => text), ["it's a walrus"]);
      assert.match(
        await expect(400, rig.fetch("/api/v1/search/contents?words=-", { token })),
        /letter or a digit/,
      );
    }
  });

  if (IS_SHORT) return;

  await t.step("documents are read through translators, and outputs of recipes are not", async ({ name }) => {
    if (!skipUnless(name, WASMTIME)) return;
    await tree.writeFile("/data/a b.PDF", Deno.readFileSync(new URL("pdf2text/testdata/pages.pdf", GALLERY)));
    await tree.writeFile("/data/book.xlsx", Deno.readFileSync(new URL("xlsx/testdata/book.xlsx", GALLERY)));
    await tree.writeFile("/data/broken.pdf", "no PDF");
    const xml = "<text:p>Gro<text:span>ce</text:span>ries &amp; gas</text:p><text:p>12</text:p>";
    await tree.writeFile("/data/budget.ods", await zipped("content.xml", xml));
    await tree.writeFile("/data/open/copy.txt.fn", "from: /data/private.txt\npipe: head:1\n");
    assert.equal(await tree.readText("/data/open/copy.txt"), "walrus");
    assert.deepEqual(await found("kerned"), [
      "/data/a b.PDF: Kerned words office Outlined Turned and invisible",
    ]);
    assert.match((await found("title"))[0], /^\/data\/book.xlsx: Title/);
    assert.deepEqual(await found("groceries"), ["/data/budget.ods: Groceries & gas 12"]);
    assert.deepEqual(await found("broken"), ["/data/broken.pdf: "]);
    assert.equal((await found("walrus")).length, 2);
    assert.match(await ok("search", "--status", "--home", rig.node.home), /^unread 1$/m);
  });

  await t.step("notes, headers and text boxes of documents are read", async ({ name }) => {
    if (!skipUnless(name, WASMTIME)) return;
    const parts = ["footnotes", "endnotes", "comments", "header1", "footer2"];
    await tree.writeFile(
      "/data/paper.docx",
      zip({
        "word/document.xml":
          "<w:p>before<w:drawing><wp:posOffset>0</wp:posOffset><w:p>boxed</w:p>40</w:drawing>after</w:p>",
        ...Object.fromEntries(parts.map((part) => [`word/${part}.xml`, `<w:p>${part}</w:p>`])),
      }),
    );
    await tree.writeFile(
      "/data/paper.odt",
      zip({
        "content.xml": "<text:p>before<text:note>1<text:p>boxed</text:p></text:note> after</text:p>",
        "styles.xml": `<office:styles>unseen</office:styles><text:p>${parts.join(" ")}</text:p>`,
      }),
    );
    for (const word of ["before", "boxed", "after", ...parts]) {
      assert.equal((await found(`paper ${word}`)).length, 2, word);
    }
    assert.deepEqual(await found("unseen"), []);
  });
});
