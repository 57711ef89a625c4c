# The chart requires a digest for each image. Any will do, because `images` matches by repository.
image:
  repository: example.test/operator
  digest: sha256:1111111111111111111111111111111111111111111111111111111111111111
execution:
  runnerImage: example.test/operator@sha256:1111111111111111111111111111111111111111111111111111111111111111
  executorImage: example.test/ptah@sha256:2222222222222222222222222222222222222222222222222222222222222222
  ptahVersion: v0.44.0
