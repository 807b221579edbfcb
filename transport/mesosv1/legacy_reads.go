package mesosv1

import (
	"bytes"
	"cmp"
	"encoding/json"
	"iter"
	"net/http"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/prometheus"
)

// legacyTasks writes the tasks of all frameworks. By default the latest comes first, and there are at most 100.
func legacyTasks(l *legacyRequest) ([]byte, error) {
	q := l.query()
	limit, err := wholeNumber(q.Get("limit"), 100)
	if err != nil {
		return nil, err
	}
	offset, err := wholeNumber(q.Get("offset"), 0)
	if err != nil {
		return nil, err
	}
	r := fetch[master.TasksResult](l, msg.GetTasks{})
	tasks := slices.DeleteFunc(slices.Concat(r.Tasks, r.Unreachable, r.Completed), func(t master.TaskReport) bool {
		return q.Has("framework_id") && string(t.Framework) != q.Get("framework_id") || q.Has("task_id") && string(t.ID) != q.Get("task_id")
	})
	slices.SortStableFunc(tasks, func(a, b master.TaskReport) int {
		if q.Get("order") == "asc" {
			return cmp.Compare(a.Launched, b.Launched)
		}
		return cmp.Compare(b.Launched, a.Launched)
	})
	tasks = tasks[min(max(offset, 0), len(tasks)):]
	if limit >= 0 {
		tasks = tasks[:min(limit, len(tasks))]
	}
	return l.document(func(o *object) { rows(o, "tasks", tasks, legacyTask) })
}

// wholeNumber reads a number of a query. If it is absent, it returns otherwise.
func wholeNumber(text string, otherwise int) (int, error) {
	if text == "" {
		return otherwise, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0, refuse(http.StatusBadRequest, "%.40q is not a whole number", text)
	}
	return n, nil
}

// legacyRoles writes the roles with their quota and used resources.
func legacyRoles(l *legacyRequest) ([]byte, error) {
	r := fetch[master.RolesResult](l, msg.GetRoles{})
	return l.document(func(o *object) {
		rows(o, "roles", r.Roles, func(o *object, x *offer.RoleReport) { legacyRole(o, x, r.Consumed[x.Role]) })
	})
}

func legacyRole(o *object, r *offer.RoleReport, consumed resource.Quantities) {
	text(o, "name", &r.Role, must)
	double(o, "weight", &r.Weight)
	for _, x := range []struct {
		name string
		is   resource.Quantities
	}{
		{"resources", r.Allocated.Add(r.Offered)}, {"allocated", r.Allocated}, {"offered", r.Offered}, {"reserved", r.Reserved},
	} {
		message(o, x.name, must, func(o *object) { amounts(o, x.is) })
	}
	message(o, "quota", must, func(o *object) {
		text(o, "role", &r.Role, must)
		for _, x := range []struct {
			name string
			is   iter.Seq2[string, resource.Scalar]
		}{
			{"guarantee", r.Guarantee.All()}, {"limit", r.Limit.All()}, {"consumed", consumed.All()},
		} {
			message(o, x.name, must, func(o *object) {
				for name, amount := range x.is {
					scalar(o, name, &amount)
				}
			})
		}
	})
	words(o, "frameworks", r.Frameworks)
}

func legacyFlags(l *legacyRequest) ([]byte, error) {
	r := fetch[master.FlagsResult](l, msg.GetFlags{})
	return l.document(func(o *object) {
		message(o, "flags", must, func(o *object) { flagFields(o, r) })
	})
}

func flagFields(o *object, r master.FlagsResult) {
	for _, f := range r.Flags {
		text(o, f.Name, &f.Value, must)
	}
}

func legacyMetrics(l *legacyRequest) ([]byte, error) {
	return metricsSnapshot(fetch[master.MetricsResult](l, msg.GetMetrics{}).Metrics)
}

// metricsSnapshot returns the document of /metrics/snapshot.
func metricsSnapshot(metrics []master.Metric) ([]byte, error) {
	return encode(nil, form{content: typeJSON}, func(o *object) {
		for _, m := range metrics {
			double(o, m.Name, &m.Value)
		}
	})
}

// metrics serves GET /metrics. A standby has no roles and frameworks.
func (s *Server) metrics(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", http.MethodGet)
		http.Error(w, r.Method+" is not possible here.", http.StatusMethodNotAllowed)
		return
	}
	l := &legacyRequest{server: s, http: r}
	own := fetch[master.MetricsResult](l, msg.GetMetrics{})
	var roles master.RolesResult
	var frameworks master.FrameworksResult
	if s.isLeading() {
		roles = fetch[master.RolesResult](l, msg.GetRoles{})
		frameworks = fetch[master.FrameworksResult](l, msg.GetFrameworks{})
	}
	if l.err != nil {
		s.answerOperatorError(w, r, "", l.err)
		return
	}
	var text bytes.Buffer
	prometheus.WriteMaster(&text, own, roles, frameworks)
	writeDocument(w, r, prometheus.ContentType, text.Bytes())
}

func legacyWeights(l *legacyRequest) ([]byte, error) {
	r := fetch[master.WeightsResult](l, msg.GetWeights{})
	return json.Marshal(append([]role.Weight{}, r.Weights...)) // an empty list is [], not null
}

func legacyQuota(l *legacyRequest) ([]byte, error) {
	r := fetch[master.QuotaResult](l, msg.GetQuota{})
	return l.document(func(o *object) {
		rows(o, "infos", r.Configs, func(o *object, c *quota.Config) {
			text(o, "role", &c.Role, must)
			quantities(o, "guarantee", &c.Guarantees)
		})
		rows(o, "configs", r.Configs, quotaConfig)
	})
}

func legacySchedule(l *legacyRequest) ([]byte, error) {
	r := fetch[master.MaintenanceScheduleResult](l, msg.GetMaintenanceSchedule{})
	return l.document(func(o *object) { windows(o, &r.Windows) })
}

func legacyMaintenance(l *legacyRequest) ([]byte, error) {
	r := fetch[master.MaintenanceStatusResult](l, msg.GetMaintenanceStatus{})
	return l.document(func(o *object) { maintenanceStatus(o, &r) })
}
