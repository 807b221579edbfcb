package prometheus

import "strings"

// helps describes the metrics by the beginnings of their names. The first match counts. * stands for the rest of the name, in words.
var helps = [][2]string{
	{"master_elected", "1 if this master leads, else 0."},
	{"master_uptime", "Time since this master started."},
	{"master_agents_", "Agents that are *."},
	{"master_agent_unreachable_", "Removals of silent agents that were *."},
	{"master_agent_", "Number of * of agents."},
	{"master_recovery_agent_removals", "Agents that did not return after a failover."},
	{"master_frameworks_", "Frameworks that are *."},
	{"master_machines_", "Machines of the maintenance schedule that are *."},
	{"master_tasks_preempted", "Preemptible tasks that were stopped for regular work."},
	{"master_tasks_waiting", "Tasks that are not launched yet, as their schedulers report."},
	{"master_tasks_", "Tasks in the state *. A terminal state counts all tasks since this master started."},
	{"master_messages_", "Messages received of the type *."},
	{"master_dropped_messages", "Messages that the master refused."},
	{"master_valid_", "Accepted *."},
	{"master_invalid_", "Refused *."},
	{"master_event_queue_", "Number of * that wait for the master."},
	{"master_capacity", "Resources of all agents."},
	{"master_used", "Resources that tasks and executors use."},
	{"master_borrowed", "The part of the used resources that preemptible work has."},
	{"master_lend_", "The longest grace period of preemptible work."},
	{"master_revocable_capacity", "Revocable resources of all agents."},
	{"master_revocable_used", "Revocable resources that tasks and executors use."},
	{"master_operations_pending", "Changes of resources that agents have not answered."},
	{"master_", "Number of *."},
	{"registrar_queued_operations", "Changes that wait for the registry."},
	{"registrar_state_stores", "Commits to the registry."},
	{"registrar_state_store_seconds", "Duration of the last commit to the registry."},
	{"registrar_state_store_", "Duration of a commit to the registry: * of the last thousand."},
	{"submitted_runs_active", "Submitted runs that have not ended."},
	{"submitted_runs_set_aside", "Stored runs that this master cannot read."},
	{"submitted_commands_waiting", "Commands of submitted runs that wait for their start."},
	{"submitted_stored_bytes", "Approximate size of all stored runs."},
	{"usage_", "The * that tasks of the role have held, as this master has counted them."},
	{"role_tasks_waiting", "Tasks of the role that are not launched yet, as their schedulers report."},
	{"role_weight", "Weight of the role."},
	{"role_dominant_share", "Largest fraction of any resource that the role has."},
	{"role_guarantee", "Resources that the role is guaranteed."},
	{"role_limit", "Most resources that the role may use."},
	{"role_", "Resources that are * for the role."},
	{"framework_connected", "1 if the framework's scheduler is connected, else 0."},
	{"framework_offers", "Offers that the framework has not answered."},
	{"framework_", "Resources that are * for the framework."},
	{"allocator_unmet_guarantees", "Roles that have less than their guarantee."},
	{"allocator_hold_", "The wait for agents after a failover: *."},
	{"allocator_why_not", "Offers that the gate has blocked."},
	{"allocator_framework_why_not", "Offers to a framework in a role that the gate has blocked."},
	{"allocator_framework_", "The allocator's * of a framework in a role."},
	{"allocator_role_", "The allocator's * of a role."},
	{"allocator_", "The allocator's *."},
}

func helpOf(name string) string {
	for _, h := range helps {
		if rest, ok := strings.CutPrefix(name, h[0]); ok {
			rest = strings.TrimSuffix(strings.TrimSuffix(rest, "_total"), "_bytes")
			if strings.HasPrefix(h[1], "Duration") {
				rest = strings.TrimSuffix(rest, "_seconds")
			}
			return strings.Replace(h[1], "*", strings.ReplaceAll(rest, "_", " "), 1)
		}
	}
	return "The metric " + name + "."
}
