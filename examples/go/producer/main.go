// Publishes values under one key. Arguments: BROKER TOPIC KEY VALUE...
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"

	pb "flotilla/v1"
)

func main() {
	if len(os.Args) < 5 {
		log.Fatal("usage: producer BROKER TOPIC KEY VALUE...")
	}
	connection, err := grpc.Dial(os.Args[1], grpc.WithInsecure())
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close()

	request := &pb.PublishRequest{Topic: os.Args[2]}
	for _, value := range os.Args[4:] {
		request.Records = append(request.Records, &pb.PublishRecord{Key: []byte(os.Args[3]), Value: []byte(value)})
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	response, err := pb.NewStreamServiceClient(connection).Publish(ctx, request)
	if err != nil {
		log.Fatal(err)
	}
	if response.Error != nil { // Some records failed; the results say which.
		log.Fatal(response.Error.Message)
	}
	for _, result := range response.Results {
		fmt.Println("partition", result.GetPartition(), "offset", result.GetOffset())
	}
}
