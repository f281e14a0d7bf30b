/** How much of a running node's log may leave its host for one request. */
export const MAX_LOG_LINES = 200;
export const MAX_LOG_LINE_LENGTH = 1000;
