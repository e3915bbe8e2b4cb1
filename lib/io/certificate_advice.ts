/** The advice if `reason`, the cause of a failed request, is about the server's certificate. The names are those of rustls. */
export function certificateAdvice(reason: string): string | undefined {
  if (!/invalid peer certificate/i.test(reason)) return undefined;
  if (/CaUsedAsEndEntity/.test(reason)) {
    return "Its self-signed certificate is marked as an authority (CA:TRUE), which Lux9 cannot accept from a server. Make a new one " +
      "with openssl req -x509 -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:HOST, " +
      "and name that under outbound.certificates in lux9.yaml";
  }
  if (/not ?valid ?for ?name/i.test(reason)) {
    return "Use a name or address that the certificate lists under subjectAltName, or make one that lists this one";
  }
  if (/expired|not ?valid ?yet/i.test(reason)) {
    return "Renew its certificate, or correct this machine's clock";
  }
  return "Install its authority on this machine, or name its certificate under outbound.certificates in lux9.yaml";
}
