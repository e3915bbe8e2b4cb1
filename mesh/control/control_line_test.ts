import assert from "node:assert/strict";
import { ControlLine } from "./control_line.ts";

Deno.test("ControlLine: names first, then options", () => {
  const line = new ControlLine("share with with=beta,gamma read-only");
  assert.equal(line.verb, "share");
  assert.equal(line.at(0), "with");
  assert.deepEqual(line.list("with"), ["beta", "gamma"]);
  assert.equal(line.has("read-only"), true);
  assert.deepEqual(["pause", "pause notes"].map((text) => new ControlLine(text).maybeAt(0)), [
    undefined,
    "notes",
  ]);
  assert.equal(new ControlLine("subscribe notes at=/a=b").option("at"), "/a=b");
  assert.equal(new ControlLine("subscribe notes").oneOf("contents", ["whole", "on-demand"]), "whole");
});

Deno.test("ControlLine: the error for a wrong line shows its syntax", () => {
  assert.throws(() => new ControlLine("share"), /0 names, not 1: write share VOLUME/);
  assert.throws(() => new ControlLine("share a b"), /"b" is not expected/);
  assert.throws(() => new ControlLine("shar a"), /"shar": write init/);
  assert.throws(
    () => new ControlLine("invite k uses=many").number("uses"),
    /"many", and no number: write invite/,
  );
  assert.throws(() => new ControlLine("subscribe n contents=x").oneOf("contents", ["whole"]), /may be whole/);
});
