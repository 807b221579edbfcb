#!/bin/sh
# Reserves disk on the agent with the id $AGENT, and makes a volume of it. The status is 200, or 409 if too little is free.
# If the master requires authentication, add your name as "principal" beside "role", and again beside "id".
curl -i localhost:5050/api/v1 -H 'Content-Type: application/json' -d '{"type": "RESERVE_RESOURCES", "wait": true,
  "reserve_resources": {"agent_id": {"value": "'$AGENT'"}, "resources": [{"name": "disk", "type": "SCALAR",
  "scalar": {"value": 50}, "reservations": [{"type": "DYNAMIC", "role": "db"}]}]}}'
curl -i localhost:5050/api/v1 -H 'Content-Type: application/json' -d '{"type": "CREATE_VOLUMES", "wait": true,
  "create_volumes": {"agent_id": {"value": "'$AGENT'"}, "volumes": [{"name": "disk", "type": "SCALAR",
  "scalar": {"value": 50}, "reservations": [{"type": "DYNAMIC", "role": "db"}],
  "disk": {"persistence": {"id": "data"}, "volume": {"container_path": "data", "mode": "RW"}}}]}}'
