import assert from "node:assert/strict";
import { ControlLine } from "./control_line.ts";

Deno.test("ControlLine: names first, then options", () => {
  const line = ControlLine.of("share with with=beta,gamma read-only");
  assert.equal(line.verb, "share");
  assert.equal(line.at(0), "with");
  assert.deepEqual(line.list("with"), ["beta", "gamma"]);
  assert.equal(line.has("read-only"), true);
  assert.equal(ControlLine.of("subscribe notes at=/a=b").option("at"), "/a=b");
  assert.equal(ControlLine.of("subscribe notes").oneOf("contents", ["whole", "on-demand"]), "whole");
});

Deno.test("ControlLine: the error for a wrong line shows its syntax", () => {
  assert.throws(() => ControlLine.of("share"), /0 names, not 1: write share VOLUME/);
  assert.throws(() => ControlLine.of("share a b"), /"b" is not expected/);
  assert.throws(() => ControlLine.of("shar a"), /"shar": write init/);
  assert.throws(
    () => ControlLine.of("invite k uses=many").number("uses"),
    /"many", and no number: write invite/,
  );
  assert.throws(() => ControlLine.of("subscribe n contents=x").oneOf("contents", ["whole"]), /may be whole/);
});
