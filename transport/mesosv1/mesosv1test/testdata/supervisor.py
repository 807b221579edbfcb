"""A framework in Python's standard library that keeps one server running: python3 supervisor.py HOST:PORT"""
import http.client
import json
import sys
import time

JSON = {"Content-Type": "application/json", "Accept": "application/json"}
framework, server, started = None, None, 0


def post(body, stream_id=None):
    connection = http.client.HTTPConnection(sys.argv[1], timeout=60)
    connection.request("POST", "/api/v1/scheduler", json.dumps(body), dict(JSON, **{"Mesos-Stream-Id": stream_id} if stream_id else {}))
    return connection.getresponse()


def run():
    """Subscribes, and answers events until the subscription ends."""
    global framework, server, started
    info = {"user": "nobody", "name": "supervisor", "roles": ["web"], "failover_timeout": 3600, "capabilities": [{"type": "MULTI_ROLE"}]}
    subscribe = {"type": "SUBSCRIBE", "subscribe": {"framework_info": info}}
    if framework:
        subscribe["framework_id"] = info["id"] = framework
    events = post(subscribe)
    if events.status != 200:
        return

    def call(kind, **fields):
        post({"framework_id": framework, "type": kind, kind.lower(): fields}, events.getheader("Mesos-Stream-Id")).read()

    while size := events.readline():
        event = json.loads(events.read(int(size)))
        if event["type"] == "SUBSCRIBED":
            framework = event["subscribed"]["framework_id"]
        elif event["type"] == "OFFERS":
            for offer in event["offers"]["offers"]:
                if server:
                    call("DECLINE", offer_ids=[offer["id"]], filters={"refuse_seconds": 60})
                    continue
                started += 1
                server = "server-%d" % started
                call("ACCEPT", offer_ids=[offer["id"]], filters={"refuse_seconds": 60}, operations=[{"type": "LAUNCH", "launch": {"task_infos": [{
                    "name": server, "task_id": {"value": server}, "agent_id": offer["agent_id"], "command": {"value": "httpd"},
                    "resources": [{"name": "cpus", "type": "SCALAR", "scalar": {"value": 1}}]}]}}])
            # Updates can get lost, so ask for the server, and for all other tasks.
            call("RECONCILE", tasks=[{"task_id": {"value": server}}])
            call("RECONCILE", tasks=[])
        elif event["type"] == "UPDATE":
            status = event["update"]["status"]
            if "uuid" in status:
                call("ACKNOWLEDGE", agent_id=status["agent_id"], task_id=status["task_id"], uuid=status["uuid"])
            alive = status["state"] in ("TASK_STAGING", "TASK_STARTING", "TASK_RUNNING")
            if status["task_id"]["value"] == server and not alive:
                server = None
                call("REVIVE")
            elif status["task_id"]["value"] != server and alive:  # a lost server has come back
                call("KILL", task_id=status["task_id"], agent_id=status["agent_id"])


while True:
    try:
        run()
    except (OSError, http.client.HTTPException):
        pass
    time.sleep(0.01)
