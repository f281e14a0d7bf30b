/*
 * Looks like a node from outside. It locks a file in the directory after --home or --datadir, listens on the port after
 * --port or --http.port, and forks with --daemon. With DAEMON_HOME and `run`, it supervises as Cosmovisor does.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

int main(int count, char **args) {
  char path[512];
  if (count == 2 && strstr(args[1], "version")) return printf("Version: 1.2.%d\n", getuid()) < 0;
  if (count > 1 && !strcmp(args[1], "run")) {
    snprintf(path, sizeof path, "%s/cosmovisor/current/bin/%s", getenv("DAEMON_HOME"), getenv("DAEMON_NAME"));
    args[1] = realpath(path, NULL);
    return fork() ? wait(NULL) < 0 : execv(args[1], args + 1);
  }
  int server = socket(AF_INET, SOCK_STREAM, 0), forks = 0;
  for (int i = 1; i < count; i++) {
    if (!strcmp(args[i], "--daemon")) forks = 1;
    if (!strcmp(args[i], "--home") || !strcmp(args[i], "--datadir")) {
      snprintf(path, sizeof path, "%s/LOCK", args[i + 1]);
      if (open(path, O_WRONLY | O_CREAT, 0600) < 0) return 1;
    }
    if (!strcmp(args[i], "--port") || !strcmp(args[i], "--http.port")) {
      struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(args[i + 1]))};
      if (bind(server, (void *)&address, sizeof address) || listen(server, 8)) return 1;
    }
  }
  if (forks && fork()) return 0;
  for (;;) {
    int client = accept(server, NULL, NULL);
    if (client < 0) pause();
    close(client);
  }
}
