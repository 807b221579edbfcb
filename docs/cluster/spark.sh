#!/bin/bash
IFS=, read -ra peers <<<"$PROFFER_PEERS"
# A machine's own name may stand for 127.0.1.1. So take the address from which it reaches another member.
read -r other _ < <(getent ahosts "${peers[PROFFER_RANK == 0]%:*}")
own=$(ip -o route get "$other" | grep -oP 'src \K\S+') || exit
peers[PROFFER_RANK]=$own:${peers[PROFFER_RANK]##*:}
master=${peers[0]}
export SPARK_LOCAL_IP=$own SPARK_LOCAL_DIRS=$MESOS_SANDBOX SPARK_DAEMON_MEMORY=512m
export SPARK_MASTER_OPTS=-Dspark.master.rest.enabled=false
start() { spark-class "org.apache.spark.deploy.$1" --host "$SPARK_LOCAL_IP" --webui-port 0 "${@:2}" >&2 & }

if ((PROFFER_RANK == 0)); then start master.Master --port "${master##*:}"; fi
until { exec 3<>"/dev/tcp/${master%:*}/${master##*:}"; } 2>/dev/null; do
  ((SECONDS < 300)) || { echo "Spark's master does not answer at $master" >&2; exit 1; }
  sleep 1
done
if ((PROFFER_RANK == 0)); then exec spark-submit --master "spark://$master" "$@"; fi
start worker.Worker --cores 2 --memory 2g --work-dir "$MESOS_SANDBOX/work" "spark://$master"
cat <&3 || true # returns when the master ends
