import assert from "node:assert/strict";
import { createRequire } from "node:module";
import type { AxeResults } from "axe-core";
import type { Locator, Page } from "playwright-core";
import type { Lab } from "../lab.ts";

const AXE = Deno.readTextFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"));
const SCREENSHOTS = Deno.env.get("LUX9_SCREENSHOTS");

/** Finds controls as a screen reader does, by role and name. */
export class Person {
  constructor(readonly page: Page, readonly lab: Lab, readonly size: string) {}

  find(role: Parameters<Page["getByRole"]>[0], name: string | RegExp): Locator {
    return this.page.getByRole(role, { name, exact: true });
  }

  /** Opens the menu, if a phone has the action of that name there. */
  async reveal(name: string): Promise<void> {
    if (this.size !== "phone" || await this.find("button", name).count() > 0) return;
    if (await this.page.locator(".menu").getByText(name, { exact: true }).count() > 0) {
      await this.press("More actions");
    }
  }

  async press(name: string): Promise<void> {
    await this.reveal(name);
    await this.find("button", name)[this.size === "phone" ? "tap" : "click"]();
  }

  async follow(...names: (string | RegExp)[]): Promise<void> {
    for (const name of names) {
      const link = this.find("link", name).first();
      await this.#navigate(
        await link.getAttribute("href"),
        () => link[this.size === "phone" ? "tap" : "click"](),
      );
    }
  }

  /** Opens a view that a phone has behind More. Its name may end in a count. */
  async goTo(view: string): Promise<void> {
    if (this.size === "phone") await this.follow(/^More( \d+)?$/);
    await this.follow(new RegExp(`^${view}( \\d+)?$`));
  }

  /** Waits until the listing has these names, in this order. */
  async lists(...names: string[]): Promise<void> {
    await this.page.waitForFunction(
      (names) =>
        [...document.querySelectorAll(".entries .name")].map((one) => one.textContent).join("/") === names,
      names.join("/"),
    );
  }

  async open(view: string, path: string): Promise<void> {
    const hash = `#/${view}${path.split("/").map(encodeURIComponent).join("/")}`;
    await this.#navigate(hash, () => this.page.goto(`${this.lab.url}/${hash}`));
  }

  async #navigate(hash: string | null, go: () => Promise<unknown>): Promise<void> {
    if (new URL(this.page.url()).hash === hash) return;
    const old = await this.page.locator("main h1").elementHandle();
    await go();
    await old!.waitForElementState("hidden");
  }

  async sees(text: string | RegExp, within: Page | Locator = this.page): Promise<void> {
    await within.getByText(text).first().waitFor();
  }

  /** Answers a dialog that asks for a name, by keyboard. */
  async names(name: string): Promise<void> {
    await this.find("textbox", "Name").fill(name);
    await this.page.keyboard.press("Enter");
    await this.page.getByRole("dialog").waitFor({ state: "detached" });
  }

  async dismissMessages(): Promise<void> {
    await this.page.evaluate(() => document.querySelectorAll(".message").forEach((one) => one.remove()));
  }

  /** axe-core finds nothing with all its default rules, and nothing is wider than the screen. */
  async check(state: string, { keepsMessages = false } = {}): Promise<void> {
    const { page } = this;
    // A message may cover a control, or leave while axe looks at it.
    if (!keepsMessages) await this.dismissMessages();
    if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${this.size}-${state}.png` });
    if (!await page.evaluate("'axe' in window")) await page.evaluate(AXE);
    const audit = () =>
      page.evaluate<AxeResults["violations"]>(
        "axe.run({resultTypes: ['violations']}).then((all) => all.violations)",
      );
    // The page is live, and axe misjudges elements that are replaced under it. A real fault stays.
    let violations = await audit();
    for (let i = 0; i < 2 && violations.length > 0; i++) violations = await audit();
    assert.deepEqual(
      violations.map(({ id, nodes: [node] }) => `${state}: ${id} ${node.html} ${node.failureSummary}`),
      [],
    );
    assert.ok(
      await page.evaluate(() => document.documentElement.scrollWidth) <= page.viewportSize()!.width,
      `${state} is too wide`,
    );
  }
}
