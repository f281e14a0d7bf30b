/** How to reach NATS with JetStream. */
export interface NatsSettings {
  readonly servers: readonly string[];
  readonly stream: string;
  /** A file of `nsc` with the user's credentials; null: those of the URL, or none. */
  readonly credentialsFile: string | null;
  /** PEM file with the CA certificate of the servers. If null, the system's trust store is used. */
  readonly authorityFile: string | null;
  /** PEM files, read at each connection. */
  readonly clientCertificate?: { readonly certFile: string; readonly keyFile: string };
}
