/* Passes a token round all ranks. With an argument, it goes on until the file of that name exists. */
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char *variable(const char *name) { return getenv(name) ? getenv(name) : "-"; }

int main(int argc, char **argv) {
  int rank, size, last = 0, token = 0;
  MPI_Init(&argc, &argv);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Comm_size(MPI_COMM_WORLD, &size);
  printf("rank %d of %d member %s gpus %s pid %d\n", rank, size, variable("PROFFER_RANK"), variable("CUDA_VISIBLE_DEVICES"), getpid());
  fflush(stdout);
  while (!last) {
    if (rank > 0) MPI_Recv(&token, 1, MPI_INT, rank - 1, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
    token = rank > 0 ? token + 1 : 1;
    MPI_Send(&token, 1, MPI_INT, (rank + 1) % size, 0, MPI_COMM_WORLD);
    if (rank == 0) MPI_Recv(&token, 1, MPI_INT, size - 1, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
    last = argc < 2 || access(argv[1], F_OK) == 0;
    MPI_Bcast(&last, 1, MPI_INT, 0, MPI_COMM_WORLD);
    if (!last) sleep(1); /* MPI spins while it waits */
  }
  if (rank == 0) printf("ring of %d\n", token);
  MPI_Finalize();
  return 0;
}
