package dev.example;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import java.util.UUID;

/**
 * Creates one Job for each Task, and records the Job's name in the Task's status.
 *
 * <p>An example controller written with Java Operator SDK. Bug, with WITH_BUG=1: the name is
 * random, so a crash between the two writes runs the command twice. The fix uses the Task's name.
 */
public class TaskReconciler implements Reconciler<Task> {
  @Override
  public UpdateControl<Task> reconcile(Task task, Context<Task> context) {
    if (task.getStatus() != null) {
      return UpdateControl.noUpdate();
    }
    String name = task.getMetadata().getName();
    if (System.getenv("WITH_BUG") != null) {
      name += "-" + UUID.randomUUID().toString().substring(0, 8);
    }
    context.getClient().resource(jobFor(task, name)).serverSideApply();

    Task patch = new Task();
    patch.getMetadata().setNamespace(task.getMetadata().getNamespace());
    patch.getMetadata().setName(task.getMetadata().getName());
    patch.setStatus(new Task.Status(name));
    return UpdateControl.patchStatus(patch);
  }

  private static Job jobFor(Task task, String name) {
    Job job = new JobBuilder()
        .withNewMetadata().withNamespace(task.getMetadata().getNamespace()).withName(name)
        .endMetadata()
        .withNewSpec().withNewTemplate().withNewSpec().withRestartPolicy("Never")
        .addNewContainer().withName("command").withImage("busybox")
        .withCommand("sh", "-c", task.getSpec().command()).endContainer()
        .endSpec().endTemplate().endSpec()
        .build();
    job.addOwnerReference(task);
    return job;
  }

  public static void main(String[] arguments) {
    Operator operator = new Operator();
    operator.register(new TaskReconciler());
    operator.start();
  }
}
