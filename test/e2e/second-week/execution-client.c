// A stand-in for geth and reth, built with -DNAME and -DVERSION. Its height is the clock, so all copies share a chain.
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static void stop(int signal) { _exit(0); }

static void answer(int connection) {
  char request[8192] = "", member[128] = "\"error\":{\"code\":-32601,\"message\":\"Method not found\"}", body[256];
  struct pollfd input = {connection, POLLIN};
  for (size_t size = 0; !strchr(request, '}') && poll(&input, 1, 2000) > 0;) {
    ssize_t got = read(connection, request + size, sizeof request - 1 - size);
    if (got <= 0) return;
    size += got;
  }
  if (strstr(request, "web3_clientVersion")) strcpy(member, "\"result\":\"" NAME "/v" VERSION "/linux\"");
  if (strstr(request, "eth_chainId") || strstr(request, "net_peerCount")) strcpy(member, "\"result\":\"0x1\"");
  if (strstr(request, "eth_syncing")) strcpy(member, "\"result\":false");
  if (strstr(request, "eth_blockNumber")) sprintf(member, "\"result\":\"0x%lx\"", time(0) / 2);
  char *id = strstr(request, "\"id\":");
  int length = sprintf(body, "{\"jsonrpc\":\"2.0\",\"id\":%d,%s}", id ? atoi(id + 5) : 1, member);
  dprintf(connection, "HTTP/1.1 200 OK\r\ncontent-length: %d\r\nconnection: close\r\n\r\n%s", length, body);
}

int main(int argc, char **argv) {
  struct sockaddr_in address = {AF_INET, htons(8545)};
  for (int i = 1; i < argc; i++) {
    if (strstr(argv[i], "version")) return puts("Version: " VERSION) < 0;
    if (!strcmp(argv[i - 1], "--http.port")) address.sin_port = htons(atoi(argv[i]));
    if (!strcmp(argv[i - 1], "--datadir") && (chdir(argv[i]) || open("LOCK", O_RDWR | O_CREAT, 0644) < 0)) return 1;
  }
  signal(SIGTERM, stop);
  signal(SIGPIPE, SIG_IGN);
  int server = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (bind(server, (struct sockaddr *)&address, sizeof address) || listen(server, 16)) return 1;
  for (;;) {
    int connection = accept(server, 0, 0);
    answer(connection);
    close(connection);
  }
}
