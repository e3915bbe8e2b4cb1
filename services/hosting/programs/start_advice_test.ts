import assert from "node:assert/strict";
import { withStartAdvice } from "./start_advice.ts";

Deno.test("a program that failed to look up a user or group is told what to grant", () => {
  for (
    const reason of [
      "KeyError: 'getpwuid(): uid not found: 1000'",
      "KeyError: 'getgrgid(): gid not found: 0'",
    ]
  ) {
    assert.ok(
      withStartAdvice(reason, { exec: ["python3"] }).endsWith("--read /etc/passwd --read /etc/group"),
    );
  }
});
