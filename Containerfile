# An image with Stopgap on PATH. See docs/install.md.
FROM --platform=linux/amd64 debian:12 AS build
COPY . /source
RUN /source/tools/release/package /stopgap.tar.gz \
  && /source/tools/install kustomize \
  && mkdir /opt/stopgap && tar -xzf /stopgap.tar.gz --strip-components=1 -C /opt/stopgap \
  && cp /source/.stopgap/kustomize/bin/kustomize /opt/stopgap

FROM --platform=linux/amd64 debian:12-slim
COPY --from=build /opt/stopgap /opt/stopgap
ENV PATH=/opt/stopgap:$PATH
WORKDIR /project
ENTRYPOINT ["stopgap"]
