/* MPICH's mpiexec listens on all addresses, and has no option against that. With this in LD_PRELOAD, it only listens on the loopback
   address of its member, which is the first one in PROFFER_PEERS. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int bind(int socket, const struct sockaddr *address, socklen_t size) {
  const char *peers = getenv("PROFFER_PEERS");
  char host[INET_ADDRSTRLEN];
  struct sockaddr_in own;
  if (address->sa_family == AF_INET && peers && sscanf(peers, "%15[^:]", host) == 1) {
    own = *(const struct sockaddr_in *)address;
    if (own.sin_addr.s_addr == INADDR_ANY && inet_pton(AF_INET, host, &own.sin_addr) == 1) address = (struct sockaddr *)&own;
  }
  return syscall(SYS_bind, socket, address, size);
}
