// Package chaos sends random requests to every endpoint of a real cluster,
// while it kills and pauses the processes and empties their disks. The test
// then verifies that no acknowledged task was lost, that no response had the
// status 500, and that all servers have the same state.
//
//	make chaos                          ten minutes with a new seed
//	make chaos SEED=42 CHAOSTIME=3m     the same requests and faults as an earlier run
//	make upgrade                        replace old servers while 20,000 tasks run
//
// The summary at the end contains the seed, the number of requests for each
// operation and the number of faults of each kind.
package chaos
