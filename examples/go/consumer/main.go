// Prints records as a member of a consumer group. Arguments: BROKER TOPIC GROUP
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	pb "flotilla/v1"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: consumer BROKER TOPIC GROUP")
	}
	connection, err := grpc.Dial(os.Args[1], grpc.WithInsecure())
	if err != nil {
		log.Fatal(err)
	}
	client := pb.NewStreamServiceClient(connection)
	for {
		trailers, err := consume(client, &pb.Subscribe{Topics: []string{os.Args[2]}, Group: os.Args[3]})
		// A member that was removed from its group can subscribe again.
		if has(trailers, "flotilla-retriable", "false") && !has(trailers, "flotilla-reason", "UNKNOWN_MEMBER_ID") {
			log.Fatal(err)
		}
		log.Print("retrying after ", err)
		time.Sleep(time.Second)
	}
}

// consume runs one stream until it fails.
func consume(client pb.StreamServiceClient, subscribe *pb.Subscribe) (metadata.MD, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, err := client.Consume(ctx)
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
