import { apiUrl, get, hasStatus, request } from "./api.ts";
import { BASE } from "./paths.ts";
import { forgetAll, startKeeping } from "./seen.ts";

export interface Session {
  readonly user: string;
  readonly isOwner: boolean;
  readonly scopes?: readonly { readonly path: string; readonly write: boolean }[];
}

/** Only the node can remove its cookie. A sign-out while offline is noted here and finished later. */
const SIGNING_OUT = `lux9-signing-out${BASE}`;
const tabs = new BroadcastChannel(`lux9-session${BASE}`);
tabs.onmessage = () => location.reload();

/** Undefined where nobody is signed in. */
export async function currentSession(): Promise<Session | undefined> {
  try {
    if (!localStorage.getItem(SIGNING_OUT)) return await get<Session>("session");
    await request(apiUrl("session"), { method: "DELETE" });
  } catch (thrown) {
    if (!hasStatus(thrown, 401)) throw thrown;
  }
  localStorage.removeItem(SIGNING_OUT);
  await forgetAll();
}

export async function signIn(token: string): Promise<void> {
  await request(apiUrl("session"), { method: "POST", headers: { Authorization: `Bearer ${token}` } });
  localStorage.removeItem(SIGNING_OUT);
  // What is kept may be another user's.
  await forgetAll();
  startKeeping();
}

export async function signOut(): Promise<void> {
  localStorage.setItem(SIGNING_OUT, "yes");
  await forgetAll();
  tabs.postMessage("signed out");
  location.replace("./");
}
