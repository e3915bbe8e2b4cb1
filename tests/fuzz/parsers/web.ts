/** The input from browsers, and from the web services that a node calls. */
import assert from "node:assert/strict";
import { nameMatcher } from "../../../faces/client/files/name_matcher.ts";
import { treePath, urlPath } from "../../../faces/http/paths.ts";
import { mergeEdits } from "../../../faces/page/app/base/merge.ts";
import { SetupForm } from "../../../faces/setup/mod.ts";
import { checkedJson } from "../../../lib/json.ts";
import { postOf } from "../../../services/notify/formats.ts";
import { deniesSuccess, quote } from "../../../services/notify/replies.ts";
import { OUTBOUND, webSettingsOf } from "../../../services/base/outbound/settings.ts";
import { commandOf } from "../../../services/setup/form_text.ts";
import { ofText, type Parser } from "./parsers.ts";
import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { modifiedIn, pathIn } from "../../../faces/contents/upload_routes.ts";
import { readCertificates } from "../../../lib/io/trusted_roots.ts";
import { parseQuestion } from "../../../services/history/query.ts";
import { ofFile } from "./hosting.ts";

const LINES = "one\ntwo\n\nthree\ntwo\n\nfour\n";

/** Absolute, and without `..`. */
const CONFINED_PATH = /^(?!.*\/\.\.(\/|$))\//s;

export const WEB: Readonly<Record<string, Parser>> = {
  "history queries": ofText(
    (text) => {
      const question = parseQuestion(text);
      for (const path of "paths" in question ? question.paths : [question.path]) {
        assert.match(
          path,
          CONFINED_PATH,
        );
      }
    },
    `'{"about":"actions","path":"/a/./.b//c","cursor":12,"deleted":true}'`,
    `'{"about":"ignored","paths":["/a","/.../b"]}'`,
  ),
  "upload metadata": ofText((text) => {
    assert.ok(Number.isSafeInteger(modifiedIn(text) ?? 0));
    assert.match(pathIn(text), CONFINED_PATH);
  }, `path ${btoa("/a/.../b")}, modified ${btoa("2020-01-31T12:00:00Z")},flag`),
  "PEM files": ofFile(async (file, text) => {
    for (const pem of await readCertificates(file)) {
      assert.ok(text.includes(pem) && new X509Certificate(pem).raw.length > 0);
    }
  }, `# Two roots\n${rootCertificates.slice(0, 2).join("\r\n")}`),
  "web: paths of URLs": ofText((url) => {
    const path = treePath(url, "/dav", { takesBytes: true });
    assert.ok(!path.split("/").includes(".."));
    assert.equal(treePath(`/dav${urlPath(path)}`, "/dav"), path);
  }, "http://a/dav/caf%e9/%2e%2ea/%C3%A9?b"),
  "web: searches by name": ofText((text) => {
    assert.ok(nameMatcher(text)(text));
    nameMatcher(text)("a".repeat(255));
  }, "**/*a?É.txt"),
  "web: merged edits": ofText((text) => {
    for (const sides of [[text, LINES], [LINES, text], [text, text]] as const) {
      assert.deepEqual(mergeEdits(LINES, sides, ["a", "b"]), { text, hasConflict: false });
    }
    const merged = mergeEdits(LINES, [`${text}\n`, LINES.replace("three", "THREE")], ["a", "b"]);
    const kept = new Set(merged.text.split("\n"));
    for (const line of ["THREE", ...text.split("\n")]) assert.ok(line === "three" || kept.has(line));
  }, LINES),
  "web: set-up forms": ofText(
    (text) => assert.doesNotMatch(commandOf(checkedJson(SetupForm, text, "form")), /\p{Cc}/u),
    '{"kind":"backup","source":"~/a b","vault":"s3://b/p","endpoint":"https://e","exclude":["*.o"]}',
    '{"kind":"folder","folder":"/é/it\'s","thin":true}',
    '{"kind":"share","source":"a","with":["b"]}',
  ),
  "web: outbound settings": ofText(
    (text) => {
      const { certificates = [] } = webSettingsOf("/h", checkedJson(OUTBOUND, text, "outbound"));
      assert.ok(certificates.every(({ origin }) => origin.startsWith("https://")));
    },
    '{"proxy":"http://u:p@a:1","noProxy":["10.0.0.0/8"],"certificates":[{"endpoint":"https://[::1]:9/","file":"a.pem"}]}',
  ),
  "web: replies to notifications": ofText((text) => {
    deniesSuccess(text);
    const line = quote(text, "https://a.example/message?token=hunter2");
    assert.ok(line.length <= 201 && !/hunter2|\p{Cc}/u.test(line));
  }, '{ "ok": false,\n"error": "no token hunter2"}'),
  "web: names in notifications": ofText((text) => {
    const message = { event: "problem", title: "t", body: `${text}\n`, count: 1 } as const;
    assert.doesNotMatch(JSON.parse(`${postOf("slack", message).body}`).text, /[<>]/);
    assert.equal(JSON.parse(`${postOf("discord", message).body}`).content.split("```").length, 3);
  }, "````` <!channel> `` & ```"),
};
