// Creates a Job for each Task and records its completion in the Task's status.
//
// An example controller that uses only Node's standard library and in-cluster configuration. Bug,
// with LISTS_ONCE=1: it does not list again after a watch ends, so it misses the events in between.

'use strict';

const fs = require('fs');
const https = require('https');

const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
const JOBS = '/apis/batch/v1';
const TASKS = '/apis/example.dev/v1';

// Calls `done` with the response once its headers arrive.
function request(method, path, body, done, failed) {
  const sent = https.request({
    method,
    path,
    host: process.env.KUBERNETES_SERVICE_HOST,
    port: process.env.KUBERNETES_SERVICE_PORT,
    ca: fs.readFileSync(`${ACCOUNT}/ca.crt`),
    headers: {
      Authorization: `Bearer ${fs.readFileSync(`${ACCOUNT}/token`, 'utf8').trim()}`,
      'Content-Type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    },
  }, done);
  sent.on('error', failed);
  sent.end(body && JSON.stringify(body));
}

// Resolves to the response body. Rejects with an error that carries the HTTP status code.
function call(method, path, body) {
  return new Promise((resolve, reject) => {
    request(method, path, body, (response) => {
      let text = '';
      response.on('data', (chunk) => { text += chunk; });
      response.on('error', reject);
      response.on('end', () => {
        if (response.statusCode < 300) return resolve(JSON.parse(text));
        reject(Object.assign(new Error(text), { code: response.statusCode }));
      });
    }, reject);
  });
}

// Resolves when the watch has ended, for whatever reason.
function watch(path, version, seen, deleted) {
  return new Promise((resolve) => {
    request('GET', `${path}?watch=true&resourceVersion=${version}`, null, (response) => {
      let text = '';
      response.on('data', (chunk) => {
        const lines = (text + chunk).split('\n');
        text = lines.pop();
        for (const event of lines.map((line) => JSON.parse(line))) {
          if (event.type === 'ADDED' || event.type === 'MODIFIED') seen(event.object);
          if (event.type === 'DELETED') deleted(event.object);
        }
      });
      response.on('error', resolve);
      response.on('close', resolve);
    }, resolve);
  });
}

const pause = (milliseconds) => new Promise((resolve) => { setTimeout(resolve, milliseconds); });

// Calls `seen` with each object of a kind, and again whenever one changes. Calls `deleted` with
// an object that goes.
async function follow(path, seen, deleted = () => {}) {
  for (let first = true; ; first = false) {
    try {
      const list = await call('GET', path);
      if (first || !process.env.LISTS_ONCE) list.items.forEach(seen);
      await watch(path, list.metadata.resourceVersion, seen, deleted);
    } catch (error) {
      console.error(`${path}: ${error.message}`);
    }
    await pause(50);
  }
}

// Retries `what` with exponential backoff until it succeeds or fails with 404.
async function insist(what) {
  for (let milliseconds = 10; ; milliseconds *= 2) {
    try {
      return await what();
    } catch (error) {
      if (error.code === 404) return;
      console.error(error.message);
      await pause(milliseconds);
    }
  }
}

async function start(task) {
  const { name, namespace, uid } = task.metadata;
  const owner = { apiVersion: 'example.dev/v1', kind: 'Task', name, uid, controller: true };
  const container = { name: 'command', image: 'busybox', command: ['sh', '-c', task.spec.command] };
  try {
    await call('POST', `${JOBS}/namespaces/${namespace}/jobs`, {
      metadata: { name, ownerReferences: [owner] },
      spec: { template: { spec: { restartPolicy: 'Never', containers: [container] } } },
    });
  } catch (error) {
    if (error.code !== 409) throw error; // 409: already exists.
  }
}

async function note(job, phase) {
  const { name, namespace } = job.metadata;
  const path = `${TASKS}/namespaces/${namespace}/tasks/${name}`;
  const task = await call('GET', path);
  if (task.status && task.status.phase === 'Done') return;
  await call('PATCH', `${path}/status`, { status: { phase } });
}

follow(`${TASKS}/tasks`, (task) => insist(() => start(task)));
follow(`${JOBS}/jobs`, (job) => {
  if (job.status && job.status.succeeded) insist(() => note(job, 'Done'));
}, (job) => insist(() => note(job, 'Lost')));
