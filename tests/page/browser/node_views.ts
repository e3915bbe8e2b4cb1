/** The views of servers and advice, and the field for requests. */
import assert from "node:assert/strict";
import type { Person } from "./person.ts";

export async function servers(me: Person): Promise<void> {
  const state = async () => JSON.parse(await me.lab.lux9("server", "ls", "--json"))[0].state;
  await me.goTo("Servers");
  await me.sees("There are no servers");
  await me.lab.lux9("server", "add", "kv", "--at", "/kv");
  const card = me.find("region", "kv");
  await me.sees("running", card);
  await me.check("servers");
  const headers = { Authorization: `Bearer ${await me.lab.newToken("/kv:write")}` };
  const refused = await fetch(`${me.lab.url}/api/v1/servers/kv/stop`, { method: "POST", headers });
  assert.ok([403, 404].includes(refused.status), await refused.text());
  assert.equal(await state(), "running");
  await me.press("Stop kv");
  await me.press("Stop");
  await me.sees("stopped", card);
  assert.equal(await state(), "stopped");
  await me.press("Start kv");
  await me.sees("running", card);
  await me.sees("0 restarts", card);
  await me.press("Log kv");
  await me.sees(/running/, me.page.getByRole("dialog"));
  await me.check("log");
  await me.press("Close");
}

/** The node is in no mesh, so its files have one copy. */
export async function advice(me: Person): Promise<void> {
  const { findings } = JSON.parse(await me.lab.lux9("advise", "--json"));
  const { summary, remedy } = findings.find(({ id }: { id: string }) => id === "only-copy:data");
  const counted = (count: number) =>
    me.find("navigation", "Views").getByRole("link", {
      name: new RegExp(`^(Advice|More)${count ? ` ${count}` : ""}$`),
    });
  await me.goTo("Advice");
  await me.find("heading", summary).waitFor();
  await me.sees(remedy.command);
  await counted(findings.length).waitFor();
  await me.check("advice");
  await me.press("Mute only-copy:data");
  await counted(findings.length - 1).waitFor();
  await me.press("Unmute only-copy:data");
  await me.find("heading", summary).waitFor();
}

/** It follows `editingDocuments`, which has corrected a refused save. */
export async function refusedSaves(me: Person): Promise<void> {
  const { page, lab } = me;
  const refusals = page.getByText(/was not saved/);
  await me.open("overview", "");
  await me.sees(/needs? attention/);
  assert.equal(await refusals.count(), 0);
  for (const text of ["{", "{{"]) {
    await assert.rejects(lab.put("/docs/edit/todo.json", text));
    await assert.rejects(lab.put("/policies/typo.yaml", text));
  }
  await me.find("button", "Dismiss documents").waitFor();
  await me.check("refused-saves");
  for (const name of ["documents", "/policies/typo.yaml"]) {
    await me.press(`Dismiss ${name}`);
    await me.press("Delete them");
    await me.find("button", `Dismiss ${name}`).waitFor({ state: "detached" });
  }
  assert.equal(await refusals.count(), 0);
}

export async function asking(me: Person): Promise<void> {
  await me.goTo("Ask Lux9");
  const field = me.find("searchbox", "Ask Lux9");
  await field.fill("delete /data/README.txt");
  await field.press("Enter");
  await me.sees(/^lux9 rm .*\/data\/README.txt/);
  await me.sees("lux9 ask -- 'delete /data/README.txt'");
  await me.check("ask");
  assert.notEqual(await me.lab.read("/data/README.txt"), undefined);
  await field.fill("do not delete anything");
  await field.press("Enter");
  await me.page.locator(".empty").waitFor();
}
