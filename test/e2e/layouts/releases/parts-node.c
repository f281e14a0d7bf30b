/*
 * A node that works only with the right parts around it, and serves a metrics page on the port in its first argument.
 *   -DRELEASE=N    its version
 *   -DWORKERS      worker-a and worker-b next to it must be of that version
 *   -DVM=function  libvm.so must have this function, and it must return that version
 *   -DSPEC         it reports the number in the spec.txt next to it
 *   -DBROKEN       it answers --version, but exits at its start
 */
#include <arpa/inet.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static char self[4096];

static void require(int holds, const char *what) {
  if (holds) return;
  fprintf(stderr, "fatal: %s\n", what);
  exit(1);
}

/* The number that a shell command prints in the program's directory; -1 if it prints none. */
static int number_from(const char *command) {
  int number = -1;
  FILE *output = popen(command, "r");
  if (fscanf(output, "%d", &number) != 1) number = -1;
  pclose(output);
  return number;
}

int main(int argc, char **argv) {
  int spec = 0, yes = 1;
  if (argc != 2) return 64;
  if (strcmp(argv[1], "--version") == 0) return printf("%d\n", RELEASE) < 0;
  require(readlink("/proc/self/exe", self, sizeof self - 1) > 0 && chdir(dirname(self)) == 0, "no directory");
#ifdef BROKEN
  require(0, "this release cannot open the database");
#endif
#ifdef WORKERS
  require(number_from("./worker-a --version") == RELEASE, "worker-a is of another version");
  require(number_from("./worker-b --version") == RELEASE, "worker-b is of another version");
#endif
#ifdef VM
  int VM(void);
  require(VM() == RELEASE, "libvm is of another version");
#endif
#ifdef SPEC
  spec = number_from("cat spec.txt");
#endif
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(argv[1]))};
  int server = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  require(bind(server, (struct sockaddr *)&address, sizeof address) == 0 && listen(server, 8) == 0, "no port");
  for (;;) {
    char text[2048];
    int client = accept(server, NULL, NULL);
    if (read(client, text, sizeof text) > 0) {
      int length = sprintf(text, "HTTP/1.0 200 OK\r\n\r\nheight %ld\nrelease %d\nspec %d\n", time(NULL), RELEASE, spec);
      send(client, text, length, MSG_NOSIGNAL);
    }
    close(client);
  }
}
