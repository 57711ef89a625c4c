// The manager's HTTP endpoints. Every replica serves them, whether or not it is the leader.

#ifndef OPERATOR_MANAGER_ENDPOINTS_H_
#define OPERATOR_MANAGER_ENDPOINTS_H_

#include "operator/manager/process.h"
#include "operator/runtime/http_server.h"

namespace ptah::manager {

// /mutate and /validate. `process` must outlive the server.
runtime::ServerOptions WebhookEndpoints(Process& process);

// /healthz, /readyz and /metrics. `process` must outlive the server.
runtime::ServerOptions MonitoringEndpoints(Process& process);

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_ENDPOINTS_H_
