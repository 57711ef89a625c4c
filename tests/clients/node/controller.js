// Sets each Task's phase to InProgress, publishes its command in a ConfigMap, and sets Ready.
//
// An example controller written with @kubernetes/client-node. Bug, with WITH_BUG=1: it skips a Task
// that is in progress, although the process that set that phase may have crashed. The fix resumes.
// See: https://github.com/keikoproj/iam-manager/issues/37
const k8s = require('@kubernetes/client-node');

const config = new k8s.KubeConfig();
config.loadFromDefault();
const core = config.makeApiClient(k8s.CoreV1Api);
const custom = config.makeApiClient(k8s.CustomObjectsApi);
const namespace = 'default';
const tasks = {group: 'example.dev', version: 'v1', namespace, plural: 'tasks'};

function ignore(code) {
  return (error) => {
    if (error.code !== code) throw error;
  };
}

function setPhase(task, phase) {
  const body = {...task, status: {phase}};
  return custom.replaceNamespacedCustomObjectStatus({...tasks, name: task.metadata.name, body});
}

async function reconcile(name) {
  let task = await custom.getNamespacedCustomObject({...tasks, name}).catch(ignore(404));
  if (!task || task.status?.phase === 'Ready') return;
  if (task.status?.phase !== 'InProgress') {
    task = await setPhase(task, 'InProgress');
  } else if (process.env.WITH_BUG) {
    return;
  }
  const owner = {apiVersion: task.apiVersion, kind: task.kind, name, uid: task.metadata.uid};
  const body = {metadata: {name, ownerReferences: [owner]}, data: {command: task.spec.command}};
  await core.createNamespacedConfigMap({namespace, body}).catch(ignore(409));
  await setPhase(task, 'Ready');
}

let queue = Promise.resolve();
function enqueue(name) {
  queue = queue.then(() => reconcile(name)).catch((error) => {
    console.log(`will retry ${name}: ${error.message}`);
    setTimeout(enqueue, 1000, name);
  });
}

const informer = k8s.makeInformer(config, `/apis/example.dev/v1/namespaces/${namespace}/tasks`,
                                  () => custom.listNamespacedCustomObject(tasks));
const start = () => informer.start().catch(() => setTimeout(start, 1000));
informer.on('change', (task) => enqueue(task.metadata.name));
informer.on('error', () => setTimeout(start, 1000));
start();
