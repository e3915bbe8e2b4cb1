import assert from "node:assert/strict";
import { filteredPage } from "./filtered_page.ts";

const ENTRIES = [1, 2, 3, 4, 5].map((cookie) => ({ cookie }));
const twoAfter = (cookie: number) => ENTRIES.slice(cookie, cookie + 2);

Deno.test("a filtered listing reads past hidden pages, and is empty only at its end", async () => {
  const isLast = ({ cookie }: { cookie: number }) => cookie === 5;
  assert.deepEqual(filteredPage(0, twoAfter, isLast), [{ cookie: 5 }]);
  assert.deepEqual(filteredPage(0, twoAfter, () => false), []);
  const later = (cookie: number) => Promise.resolve(twoAfter(cookie));
  assert.deepEqual(await filteredPage(0, later, isLast), [{ cookie: 5 }]);
});
