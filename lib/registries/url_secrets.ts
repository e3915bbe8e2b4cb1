import { unescape } from "node:querystring";

/** Hides the user, password and query of every URL in a message. */
export function withoutSecrets(text: string): string {
  return text.replace(/:\/\/[^\s/]*@/g, "://***@").replace(/(:\/\/[^\s?]*)\?\S*/g, "$1?***");
}

export function withoutCredentials(url: URL): URL {
  const bare = new URL(url);
  bare.username = "";
  bare.password = "";
  return bare;
}

/** The user and password of a URL, encoded for HTTP's Basic scheme. */
export function basicCredentials({ username, password }: URL): string | undefined {
  if (username === "" && password === "") return undefined;
  return new TextEncoder().encode(unescape(`${username}:${password}`)).toBase64();
}
