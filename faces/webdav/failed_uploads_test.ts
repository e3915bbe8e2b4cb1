import assert from "node:assert/strict";
import { FailedUploads } from "./failed_uploads.ts";
import type { DavRequest } from "./request.ts";

Deno.test("a good file is protected even after more failed uploads than are remembered", async () => {
  const uploads = new FailedUploads();
  const send = (method: string, path: string) => {
    const raw = new Request("http://localhost/", { method, headers: { "User-Agent": "rclone/v1" } });
    return uploads.answer(
      { raw, resource: { path, info: { type: "file" } } } as DavRequest,
      () => method === "PUT" ? Promise.reject(new Error("full")) : Promise.resolve(new Response()),
    );
  };
  for (let i = 0; i < 1000; i++) await assert.rejects(send("PUT", `/${i}`), /full/);
  assert.ok((await send("DELETE", "/other")).ok);
  await assert.rejects(send("PUT", "/1000"), /full/);
  await assert.rejects(send("DELETE", "/0"), /More than 1000 uploads/);
});
