package main

// A volume with an enforced size is a sparse file, PATH.img, on a loop device. PATH is a link to that device, so a PersistentVolume
// whose node was destroyed never leads to a device that another volume has since been given.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
)

// mkfs.xfs refuses smaller devices.
const smallestDevice = 300 << 20

func imageOf(path string) string { return path + ".img" }

func losetup(arguments ...string) (string, error) {
	var stderr strings.Builder
	command := exec.Command("losetup", arguments...)
	command.Stderr = &stderr
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("losetup %v: %w: %s", arguments, err, stderr.String())
	}
	return strings.TrimSpace(string(output)), nil
}

// attach creates or grows the volume's device. The kubelet formats and mounts it, and resizes its file system.
func attach(path string, size int64) error {
	if size < smallestDevice {
		return fmt.Errorf("XFS needs at least %dMi: request more storage", smallestDevice>>20)
	}
	image, err := os.OpenFile(imageOf(path), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(image.Truncate(size), image.Close()); err != nil {
		return err
	}
	// With --nooverlap, a file that is attached already keeps its device.
	device, err := losetup("--find", "--show", "--nooverlap", imageOf(path))
	if err != nil {
		return err
	}
	if err := os.Symlink(device, path); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	_, err = losetup("--set-capacity", device)
	return err
}

// detach releases the devices of the volume's file, and removes the file. The kernel defers the release of a mounted device.
func detach(path string) error {
	devices, err := losetup("--noheadings", "--output", "NAME", "--associated", imageOf(path))
	if err != nil {
		return err
	}
	for device := range strings.FieldsSeq(devices) {
		if _, err := losetup("--detach", device); err != nil {
			return err
		}
	}
	return os.RemoveAll(imageOf(path))
}
