/** `wheel_process.ts WHEEL MEMBER…` finds a wheel in LUX9_LISTINGS, and unpacks these members below ./wheel. */
import { dirname } from "node:path";
import { fetchWheel } from "./fetch_wheel.ts";
import { exitWithError } from "./run_deno.ts";
import { zipMember } from "./zip_member.ts";

const [name, ...members] = Deno.args;
try {
  const listings: string[] = JSON.parse(Deno.env.get("LUX9_LISTINGS")!);
  const wheel = await fetchWheel(name, listings.map((listing) => new URL(listing)));
  for (const member of members) {
    await Deno.mkdir(dirname(`wheel/${member}`), { recursive: true });
    await Deno.writeFile(`wheel/${member}`, zipMember(wheel, member));
  }
} catch (thrown) {
  exitWithError(thrown);
}
