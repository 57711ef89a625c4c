"""A correct controller for the benchmark. It keeps as many ConfigMaps as an App's size says."""

import kube


def reconcile(app):
    owner = {"apiVersion": app["apiVersion"], "kind": "App", "name": kube.name_of(app),
             "uid": kube.uid_of(app), "controller": True}
    for number in range(app["spec"]["size"]):
        name = f"{kube.name_of(app)}-{number}"
        if name not in kube.cache["ConfigMap"]:
            kube.ensure("ConfigMap", name, {"ownerReferences": [owner]})
    generation = app["metadata"]["generation"]
    kube.set_status(app, observedGeneration=generation,
                    conditions=[{"type": "Ready", "status": "True"}])


kube.run(reconcile, ["ConfigMap"], first_delay=0.02)
