from dask.distributed import Client
from dask_jobqueue.core import Job, JobQueueCluster

class ProfferJob(Job):
    config_name = "local"  # the section of Dask's configuration with the defaults
    cancel_command = "proffer kill"
    job_id_regexp = r"(?P<job_id>r\d+)"

    def __init__(self, *args, **kwargs):
        super().__init__(*args, shebang="#!/bin/sh", **kwargs)
        self.job_header = ""
        self.submit_command = (f"proffer submit --name dask --env-all --cpus {self.worker_cores}"
                               f" --mem {self.worker_memory >> 20} --script")

with JobQueueCluster(job_cls=ProfferJob, cores=1, memory="1GiB") as cluster, Client(cluster) as client:
    cluster.scale(jobs=2)
    client.wait_for_workers(2)
    print(sum(client.gather(client.map(abs, range(100)))))
