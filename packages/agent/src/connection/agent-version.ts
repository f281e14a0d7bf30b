/** The version reported to the control plane and shown to operators. It must match package.json. */
export const AGENT_VERSION = '0.4.0';
