# One image for every role, with the program and nothing else. Not run where this was
# written, which has no Docker. A release has such an image too, made by image.sh. From the folder of the repository:
#
#   docker build -f cmd/packaging/Dockerfile -t allegro .
#   docker run -v allegro:/home/nonroot allegro init --home validator --role validator ...
#   docker run -v allegro:/home/nonroot --network host allegro validator run --home validator
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
# With C, which recovers who signed a payment much faster than Go does, and without libraries.
RUN CGO_ENABLED=1 go build -trimpath -buildvcs=true -tags netgo,osusergo \
  -ldflags='-s -w -linkmode external -extldflags "-static"' -o /allegro ./cmd/allegro

# It has certificate authorities, for chain nodes by https, and a user that is not root,
# whose home the volume is.
FROM gcr.io/distroless/static-debian12:nonroot
COPY --from=build /allegro /usr/local/bin/allegro
WORKDIR /home/nonroot
ENTRYPOINT ["/usr/local/bin/allegro"]
