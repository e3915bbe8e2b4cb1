import { renderUnicodeCompact } from "uqr";
import { Tokens } from "../../faces/access/mod.ts";
import { fingerprintOf } from "../../faces/certificates/mod.ts";
import { authorityIn } from "../../services/http/certificates/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { printLines } from "../base/output.ts";
import { styled } from "../base/terminal/mod.ts";

const TICKET_MINUTES = 10;

/** Prints a QR code that signs a browser in at `origin`, once. */
export async function printPhoneLink(home: string, origin: string): Promise<void> {
  const expires = new Date(Date.now() + TICKET_MINUTES * 60_000).toISOString();
  const { text } = await new Tokens(httpFolder(home)).create({ kind: "ticket", name: "phone", expires });
  const link = `${origin}/#ticket=${text}`;
  const { cert } = (await authorityIn(httpFolder(home)))!;
  printLines([
    "The phone's browser warns of the node's own certificate authority.",
    `${origin}/trust shows how to trust it. Its SHA-256 fingerprint:`,
    ...fingerprintOf(cert).match(/.{1,48}/g)!.map((part) => `  ${part}`),
    // Some scanners read no inverted code, so the colours must not depend on the terminal's theme.
    ...renderUnicodeCompact(link, { border: 2 }).split("\n").map((line) =>
      styled(["white", "bgBlack"], line)
    ),
    `Scan this within ${TICKET_MINUTES} minutes. It works once, and signs in as you:`,
    link,
  ]);
}
