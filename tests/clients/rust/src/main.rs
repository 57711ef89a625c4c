//! Publishes each Task's command in a ConfigMap, and records that in the Task's phase.
//!
//! An example controller written with kube-rs. Bug, with WITH_BUG=1: it records the phase before it
//! publishes the script, and skips a Task that has a phase. A crash between the two writes loses
//! the script. The fix records the phase last.

use std::{env, sync::Arc, time::Duration};

use futures::StreamExt;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Patch, PatchParams};
use kube::runtime::{Controller, controller::Action, watcher};
use kube::{Api, Client, CustomResource, Error, Resource, ResourceExt};
use serde::{Deserialize, Serialize};
use serde_json::json;

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "example.dev", version = "v1", kind = "Task", namespaced)]
#[kube(status = "TaskStatus", schema = "disabled")]
pub struct TaskSpec {
    command: String,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct TaskStatus {
    phase: Option<String>,
}

async fn publish(task: &Task, client: &Client) -> Result<(), Error> {
    let script = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {
            "name": task.name_any(),
            "ownerReferences": [task.controller_owner_ref(&())],
        },
        "data": {"command": task.spec.command},
    });
    let params = PatchParams::apply("task-controller");
    Api::<ConfigMap>::default_namespaced(client.clone())
        .patch(&task.name_any(), &params, &Patch::Apply(script))
        .await?;
    Ok(())
}

async fn record(task: &Task, client: &Client) -> Result<(), Error> {
    let patch = Patch::Merge(json!({"status": {"phase": "Published"}}));
    Api::<Task>::default_namespaced(client.clone())
        .patch_status(&task.name_any(), &PatchParams::default(), &patch)
        .await?;
    Ok(())
}

async fn reconcile(task: Arc<Task>, client: Arc<Client>) -> Result<Action, Error> {
    if task.status.as_ref().is_some_and(|s| s.phase.is_some()) {
        return Ok(Action::await_change());
    }
    if env::var_os("WITH_BUG").is_some() {
        record(&task, &client).await?;
        publish(&task, &client).await?;
    } else {
        publish(&task, &client).await?;
        record(&task, &client).await?;
    }
    Ok(Action::await_change())
}

fn retry(_: Arc<Task>, _: &Error, _: Arc<Client>) -> Action {
    Action::requeue(Duration::from_secs(5))
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let client = Client::try_default().await?;
    let tasks = Api::<Task>::default_namespaced(client.clone());
    Controller::new(tasks, watcher::Config::default())
        .shutdown_on_signal()
        .run(reconcile, retry, Arc::new(client))
        .for_each(|result| async {
            if let Err(error) = result {
                eprintln!("will retry: {error:?}");
            }
        })
        .await;
    Ok(())
}
