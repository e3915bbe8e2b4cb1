import assert from "node:assert/strict";
import { type Alert, nextAlerts, problemNotice } from "./alerts.ts";
import { fits } from "./formats.ts";
import { messageOf } from "./message.ts";

/** One character a look: `x` present, `?` being retried, `.` ended. The result has `p` and `r` where a notice is sent. */
function noticesFor(looks: string): string {
  let alerts: Alert[] = [];
  return [...looks].map((look, i) => {
    const present = look === "x" ? [{ id: "vault", text: `failed ${i} times`, isWarning: false }] : [];
    const next = nextAlerts(alerts, { present, hasEnded: () => look === "." }, 1000, 2000);
    alerts = next.alerts;
    return next.notices[0]?.event[0] ?? "-";
  }).join("");
}

Deno.test("nextAlerts announces a lasting problem and its lasting end, once each", () => {
  assert.equal(noticesFor("xx.xx...."), "---------");
  assert.equal(noticesFor("xxxxx....xxx"), "--p----r---p");
  assert.equal(noticesFor("xxx..x..xxx"), "--p--------");
  assert.equal(noticesFor("x???x????..."), "----p------r");
});

Deno.test("messageOf is bounded, and no file's name begins a line", () => {
  const name = `a\n~!reboot ${"語".repeat(5000)}`;
  const { body, title } = messageOf(
    Array(50).fill(problemNotice({ text: name, command: name })),
    "büro",
    (message) => fits("text", message),
  );
  assert.equal(title, "Lux9 on b_ro: 2 problems");
  assert.ok(new TextEncoder().encode(body).length <= 4096);
  for (const line of body.split("\n")) assert.match(line, /^(Problem: a|Next step: lux9 status$|$)/);
});
