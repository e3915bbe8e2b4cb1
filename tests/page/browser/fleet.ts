/** The admin's Mesh view, for tests/install/fleet_slow_test.ts. */
import { launch } from "./visit.ts";

/** Opens the view. The returned function reads the card of a node. */
export async function openMeshView(
  stack: AsyncDisposableStack,
  chromium: string,
  signInUrl: string,
): Promise<(node: string) => Promise<string>> {
  const [page] = (await launch(stack, chromium, "desktop")).pages();
  await page.goto(signInUrl);
  await page.getByRole("link", { name: "Mesh", exact: true }).click();
  return (node) => page.getByRole("region", { name: node, exact: true }).innerText();
}
