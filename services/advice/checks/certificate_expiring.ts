import { isIP } from "node:net";
import type { CertificateHealth } from "../health.ts";
import { type Check, DAY_MS, type Problem, spanText } from "./check.ts";

const SOON_MS = 14 * DAY_MS;
/** Certificates of a few days are renewed when a third of their life is left. */
const LIFE_PART = 1 / 4;
/** certbot keeps certificates in `CONFIG-DIR/live/NAME`. */
const OF_CERTBOT = /^(.+)\/live\/([^/]+)\/(?:fullchain|cert)\.pem$/;

export const certificateExpiring: Check = {
  name: "certificate-expiring",
  rule: "The certificate of an HTTPS listener ends within 14 days, and within a quarter of its life; " +
    "a self-signed one within 14 days.",
  sources: ["/health.json"],
  find: ({ health, nowMs }) =>
    health.certificates.flatMap((certificate) => {
      const { listener, names, issuer, isSelfSigned, fromMs, untilMs, files } = certificate;
      const leftMs = untilMs - nowMs;
      if (leftMs > Math.min(SOON_MS, isSelfSigned ? Infinity : (untilMs - fromMs) * LIFE_PART)) return [];
      const when = leftMs > 0 ? `expires in ${spanText(leftMs)}` : `expired ${spanText(-leftMs)} ago`;
      return [{
        subject: listener,
        isUrgent: leftMs < DAY_MS,
        summary: `The certificate for ${names[0] ?? listener} ${when}`,
        evidence: [
          `${files.cert} is valid until ${new Date(untilMs).toISOString()}`,
          `${isSelfSigned ? "It is self-signed" : `${issuer} issued it`}, and ${listener} serves it`,
        ],
        remedy: remedyFor(certificate),
      }];
    }),
};

function remedyFor({ names, issuer, isSelfSigned, files }: CertificateHealth): Problem["remedy"] {
  const { cert, key } = files;
  if (issuer.startsWith("Lux9 authority")) {
    return {
      argv: ["lux9", "certificate", ...names],
      effect: `On the node with the authority, writes ${names[0]}.pem. Move that file to ${cert}.`,
    };
  }
  const [, configuration, name] = OF_CERTBOT.exec(cert) ?? [];
  if (name !== undefined && !isSelfSigned) {
    return {
      argv: ["certbot", "renew", "--config-dir", configuration, `--cert-name=${name}`],
      effect: "As root, renews it. The node takes it up within a minute.",
    };
  }
  const alternatives = names.map((name) => `${isIP(name) ? "IP" : "DNS"}:${name}`).join(",");
  const request = [
    "openssl",
    "req",
    "-new",
    "-key",
    key,
    "-subj",
    `/CN=${names[0] ?? "lux9"}`,
    ...alternatives ? ["-addext", `subjectAltName=${alternatives}`] : [],
  ];
  // Writing to a file that also has the key would destroy the key.
  return isSelfSigned && cert !== key
    ? {
      argv: [...request, "-x509", "-days", "365", "-out", cert],
      effect: "Signs a new one for a year. The node takes it up within a minute; clients must trust it anew.",
    }
    : {
      argv: request,
      effect: `Prints a request for ${issuer} to sign. Put the new certificate into ${cert}.`,
    };
}
