import assert from "node:assert/strict";
import { browserTest, FOLDER, testTour } from "./tours.ts";

testTour("basics");
testTour("sessions", ["phone"]);

browserTest("the page's tests are formatted and typed", async () => {
  for (const args of [["fmt", "--check"], ["lint"], ["check", "visit.ts"]]) {
    const { success, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd: FOLDER }).output();
    assert.ok(success, new TextDecoder().decode(stderr));
  }
});
