/** The control plane's URLs and API key. */
export interface ControlPlaneAccess {
  readonly url: string;
  readonly apiKey: string;
  readonly temporalUi: string;
}
