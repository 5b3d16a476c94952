// Prints records as a member of a consumer group. Arguments: BROKERS TOPIC GROUP
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"

	pb "flotilla/v1"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: consumer BROKERS TOPIC GROUP")
	}
	brokers := strings.Split(os.Args[1], ",")
	for attempt := 0; ; attempt++ {
		trailers, err := consume(brokers[attempt%len(brokers)], &pb.Subscribe{Topics: []string{os.Args[2]}, Group: os.Args[3]})
		// A member that was removed from its group can subscribe again.
		if has(trailers, "flotilla-retriable", "false") && !has(trailers, "flotilla-reason", "UNKNOWN_MEMBER_ID") {
			log.Fatal(err)
		}
		log.Print("retrying after ", err)
		time.Sleep(time.Second)
	}
}

// consume runs one stream until it fails.
func consume(broker string, subscribe *pb.Subscribe) (metadata.MD, error) {
	connection, err := grpc.Dial(broker, grpc.WithInsecure(),
		// Without keepalive, a stream to a dead host waits forever. grpc-go pings at most every 10 s.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 2 * time.Second}),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: 5 * time.Second}))
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	stream, err := pb.NewStreamServiceClient(connection).Consume(context.Background())
	if err != nil {
		return nil, err
	}
	// If Send fails, the next Recv returns the cause.
	_ = stream.Send(&pb.ConsumeRequest{Kind: &pb.ConsumeRequest_Subscribe{Subscribe: subscribe}})
	for {
		response, err := stream.Recv()
		if err != nil {
			return stream.Trailer(), err
		}
		for _, record := range response.Records {
			fmt.Printf("%s %s\n", record.Key, record.Value)
		}
		_ = stream.Send(&pb.ConsumeRequest{Kind: &pb.ConsumeRequest_Ack{Ack: response.DeliveryId}})
	}
}

func has(trailers metadata.MD, key, value string) bool {
	values := trailers.Get(key)
	return len(values) > 0 && values[0] == value
}
