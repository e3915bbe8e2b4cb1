import { forgetDisplays } from "./folder/display.ts";
import { forgetCopies } from "./offline/users.ts";
import { apiUrl, get, hasStatus, post, request } from "./base/api.ts";
import { forgetSpots } from "./base/history.ts";
import { BASE } from "./base/paths.ts";
import { forgetAll, startKeeping } from "./base/seen.ts";

export interface Session {
  readonly user: string;
  readonly isOwner: boolean;
  readonly scopes?: readonly { readonly path: string; readonly write: boolean }[];
}

/** Only the node can remove its cookie. A sign-out while offline is noted here and finished later. */
const SIGNING_OUT = `lux9-signing-out${BASE}`;
const tabs = new BroadcastChannel(`lux9-session${BASE}`);
/** The user that this tab shows. All tabs have one cookie. */
let user: string | undefined;
tabs.onmessage = async ({ data }) => {
  // The same user again: an editor may be waiting to save.
  if (data !== "signed in" || user !== (await get<Session>("session")).user) location.reload();
};

/** Undefined where nobody is signed in. */
export async function currentSession(): Promise<Session | undefined> {
  try {
    if (!localStorage.getItem(SIGNING_OUT)) {
      const session = await get<Session>("session");
      ({ user } = session);
      return session;
    }
    await request(apiUrl("session"), { method: "DELETE" });
  } catch (thrown) {
    if (!hasStatus(thrown, 401)) throw thrown;
  }
  localStorage.removeItem(SIGNING_OUT);
  await forgetSession();
}

/** Deletes the files and names that the browser has kept, except for offline edits. */
export async function forgetSession(): Promise<void> {
  forgetDisplays();
  forgetSpots();
  await Promise.all([forgetAll(), forgetCopies()]);
}

export async function signIn(token: string): Promise<void> {
  await post("session", { token });
  localStorage.removeItem(SIGNING_OUT);
  // The stored data may be another user's.
  await forgetAll();
  startKeeping();
  tabs.postMessage("signed in");
}

export async function signOut(): Promise<void> {
  localStorage.setItem(SIGNING_OUT, "yes");
  await forgetSession();
  tabs.postMessage("signed out");
  location.replace("./");
}
