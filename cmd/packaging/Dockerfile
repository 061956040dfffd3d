# One image for all roles that contains only the program. This file has not been tested with
# Docker. Releases include an equivalent image, built by image.sh. From the repository root:
#
#   docker build -f cmd/packaging/Dockerfile -t allegro .
#   docker run -v allegro:/home/nonroot allegro init --home validator --role validator ...
#   docker run -v allegro:/home/nonroot --network host allegro validator run --home validator
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
# Link statically with cgo: the C library recovers payment signers much faster than Go does.
RUN CGO_ENABLED=1 go build -trimpath -buildvcs=true -tags netgo,osusergo \
  -ldflags='-s -w -linkmode external -extldflags "-static"' -o /allegro ./cmd/allegro

# The base image has CA certificates for https chain nodes, and a non-root user whose home
# directory is the volume.
FROM gcr.io/distroless/static-debian12:nonroot
COPY --from=build /allegro /usr/local/bin/allegro
WORKDIR /home/nonroot
ENTRYPOINT ["/usr/local/bin/allegro"]
