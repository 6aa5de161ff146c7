//go:build linux

package deploy

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

type volume struct {
	Name                  string
	PersistentVolumeClaim *struct{ ClaimName string }
	Secret                *source
	DownwardAPI           *source
	EmptyDir              *struct{}
	Projected             *struct {
		DefaultMode os.FileMode
		Sources     []struct{ Secret source }
	}
}

type source struct {
	Name, SecretName string
	DefaultMode      os.FileMode
	Items            []struct {
		Key, Path string
		FieldRef  struct{ FieldPath string }
	}
}

// mountVolumes makes a pod's volumes, or brings their files up to date. It returns a container's mounts.
func (k *kubelet) mountVolumes(p *runningPod, spec containerSpec) (mounts []mount, err error) {
	for _, v := range p.Spec.Volumes {
		dir := filepath.Join(k.disks, p.Metadata.UID+"-"+v.Name)
		if v.PersistentVolumeClaim != nil {
			dir, err = k.attach(v.PersistentVolumeClaim.ClaimName, p.Spec.SecurityContext.FSGroup)
		} else if v.EmptyDir != nil {
			err = errors.Join(os.MkdirAll(dir, 0o777), os.Chmod(dir, 0o777))
		} else {
			err = k.project(p, v, dir)
		}
		if err != nil {
			return nil, err
		}
		for _, m := range spec.VolumeMounts {
			if m.Name == v.Name {
				from := filepath.Join(dir, strings.ReplaceAll(m.SubPathExpr, "$(POD_NAME)", p.Metadata.Name))
				mounts = append(mounts, mount{from, m.MountPath, m.ReadOnly || v.PersistentVolumeClaim == nil && v.EmptyDir == nil})
			}
		}
	}
	return mounts, nil
}

// attach returns a claim's folder. A new folder is like a new ext4 file system after fsGroup.
func (k *kubelet) attach(name string, group uint32) (string, error) {
	var claim struct{ Metadata metadata }
	if err := k.call("GET", core+"/persistentvolumeclaims/"+name, nil, &claim); err != nil {
		return "", err
	}
	dir := filepath.Join(k.disks, claim.Metadata.UID)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	return dir, script("mkdir -m 755 %[1]s; mkdir -m 700 %[1]s/lost+found; chgrp -R %[2]d %[1]s; chmod -R g+rwxs %[1]s", dir, group)
}

// project writes secrets or settings as a kubelet does. Root owns the files. They stand in a hidden
// folder, and a change turns one symbolic link.
func (k *kubelet) project(p *runningPod, v volume, dir string) error {
	files, mode, err := k.contentOf(p, v)
	if err != nil {
		return err
	}
	changed := false
	for path, content := range files {
		old, _ := os.ReadFile(filepath.Join(dir, path)) // a missing file has changed
		changed = changed || string(old) != content
	}
	if !changed {
		return nil
	}
	version := fmt.Sprint("..", time.Now().UnixNano())
	for path, content := range files {
		path = filepath.Join(dir, version, path)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), mode))
	}
	return errors.Join(err, script(`cd %s; chgrp -R %d %[3]s; old=$(readlink ..data || true)
		ln -s %[3]s ..data_tmp; mv -T ..data_tmp ..data; rm -rf $old
		for name in ..data/*; do test -L ${name#*/} || ln -s $name .; done`, dir, p.Spec.SecurityContext.FSGroup, version))
}

func (k *kubelet) contentOf(p *runningPod, v volume) (files map[string]string, mode os.FileMode, err error) {
	var secrets []source
	switch {
	case v.DownwardAPI != nil:
		item := v.DownwardAPI.Items[0]
		annotation := strings.Split(item.FieldRef.FieldPath, "'")[1]
		return map[string]string{item.Path: p.Metadata.Annotations[annotation]}, v.DownwardAPI.DefaultMode, nil
	case v.Secret != nil:
		secrets, mode = []source{*v.Secret}, v.Secret.DefaultMode
	case v.Projected != nil:
		mode = v.Projected.DefaultMode
		for _, s := range v.Projected.Sources {
			secrets = append(secrets, s.Secret)
		}
	default:
		return nil, 0, fmt.Errorf("the test cannot play the volume %s", v.Name)
	}
	files = map[string]string{}
	for _, s := range secrets {
		data, err := k.secret(cmp.Or(s.Name, s.SecretName))
		if err != nil {
			return nil, 0, err
		}
		for key, content := range data {
			if s.Items == nil {
				files[key] = string(content)
			}
		}
		for _, item := range s.Items {
			if data[item.Key] == nil {
				return nil, 0, fmt.Errorf("the secret %s has no key %s", s.Name, item.Key)
			}
			files[item.Path] = string(data[item.Key])
		}
	}
	return files, mode, nil
}
