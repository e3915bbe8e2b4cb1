import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { NineError, type RequestContext } from "../../../9p/mod.ts";
import { Draft } from "./draft.ts";
import { OpenView } from "./open_view.ts";

for (
  const [written, message] of [
    [0, /your text could not be kept$/],
    [4, /only a part of your text is in/],
  ] as const
) {
  Deno.test(`open view: a text whose write failed after ${written} bytes is not called kept`, async () => {
    const draft = new Draft(tmpdir(), (bytes) => {
      if (bytes > written) throw new NineError("ENOSPC", "The disk is full");
    });
    const view = new OpenView(
      draft,
      {
        path: "/x/gunzip/a.gz",
        save: () => assert.fail("A draft with a gap was saved"),
        keep: () => Promise.resolve("/x/@refused/a.gz"),
        closed: () => draft.close(),
      },
      false,
      true,
    );
    await view.write(0, new Uint8Array(written));
    assert.throws(() => view.write(written, new Uint8Array(8)), /full/);
    await assert.rejects(view.close({ signal: new AbortController().signal } as RequestContext), message);
  });
}
