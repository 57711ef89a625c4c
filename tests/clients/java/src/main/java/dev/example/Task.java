package dev.example;

import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Version;

/** A command to run. Its schema is in examples/controllers/crds.yaml. */
@Group("example.dev")
@Version("v1")
public class Task extends CustomResource<Task.Spec, Task.Status> implements Namespaced {
  public record Spec(String command) {}

  public record Status(String job) {}
}
