/** The largest message on an agent's stream, in bytes. Rendered configs fit, but a runaway log does not. */
export const MAX_MESSAGE_BYTES = 4 * 1024 * 1024;

/** The maximum total size of one command's config files, in bytes. It leaves room for the rest of the message. */
export const MAX_CONFIG_BYTES = MAX_MESSAGE_BYTES - 64 * 1024;

/** The maximum number of config files that one command may change. */
export const MAX_CONFIG_FILES = 64;
